/** Prints the result of `millrace scrub run --compare-replicas`. */
import { partitionName } from '#client/call-leaders.ts';
import { countText } from '#features/common/text/count-text.ts';
import { abbreviateList } from '#features/common/text/names-text.ts';
import type { CommonOptions, Context } from '../context.ts';
import type { ReplicaComparison } from './replica-comparison.ts';

const advice = `The comparison cannot tell which copy is right, and each may have acknowledged records that the others lack.
Read them with kafka-dump-log.sh --print-data-log, and choose a copy that is in sync. Stop the brokers with
other copies, and move the partition's directory on each to a place outside log.dirs. Start them again, so that
they replicate the chosen copy. Keep the moved directories until you have recovered their records.`;

const disagreementAdvice = `Usually the named replica has missed tombstones or transaction markers while it was down, and is wrong. After an
unclean election or a loss of files, the others may instead have lost those values. Read the offsets with
kafka-dump-log.sh --print-data-log, and choose a copy that is in sync. Stop all brokers with other copies, and move
the partition's directory on each to a place outside log.dirs. Start them again, so that they replicate the chosen
copy. Keep the moved directories until you are sure of your choice.`;

export function reportComparisons(
  comparisons: readonly ReplicaComparison[],
  format: CommonOptions['format'],
  context: Context,
): void {
  const results = comparisons.map(resultOf);
  const forked = results.filter(({ fork }) => fork !== null);
  const disagreeing = results.filter(({ disagreements }) => disagreements.length > 0);
  const incomplete = results.filter(({ unread, untrackedCount }) => unread.length + untrackedCount > 0);
  if (forked.length + disagreeing.length + incomplete.length > 0) context.status = 1;
  if (format === 'json') {
    context.say(JSON.stringify(results, null, 2));
    return;
  }
  for (const result of forked) printFork(result, context);
  for (const result of disagreeing) printDisagreements(result, context);
  for (const result of incomplete.filter(({ untrackedCount }) => untrackedCount > 0)) {
    context.say(
      `${countText(result.untrackedCount, 'record')} of ${partitionName(result)} did not fit in memory, and may have outlived a tombstone. Compare this topic alone, once its replicas have compacted it equally far.`,
    );
  }
  const unread = incomplete.flatMap((result) =>
    result.unread.map((each) => ({ ...each, where: `${partitionName(result)} from offset ${each.fromOffset}` })),
  );
  for (const alike of Map.groupBy(unread, ({ broker, reason }) => `${broker} ${reason}`).values()) {
    const [{ broker, reason }] = alike;
    context.say(`Broker ${broker} was not compared in ${abbreviateList(alike.map(({ where }) => where))}. ${reason}`);
  }
  const unmatched = results
    .filter(({ unmatchedCount, disagreements }) => unmatchedCount > 0 && disagreements.length === 0)
    .map(partitionName);
  if (unmatched.length > 0) {
    context.say(`Some records of ${abbreviateList(unmatched)} are not on every replica, as is usual after compaction.`);
  }
  const whole = `${results.length - incomplete.length} of ${countText(results.length, 'replicated partition')}`;
  const found = forked.length === 0 ? 'no fork' : countText(forked.length, 'fork');
  const others =
    disagreeing.length === 0 ? '' : ` and ${countText(disagreeing.length, 'partition')} whose replicas disagree`;
  context.say(`Compared all replicas in ${whole} that you may describe, and found ${found}${others}.`);
  if (forked.length > 0) context.say(advice);
  if (disagreeing.length > 0) context.say(disagreementAdvice);
}

function resultOf({ place, logs, fork, unread, unmatchedCount, disagreements, untrackedCount }: ReplicaComparison) {
  const { topic, partition, leader, isr } = place;
  const roleOf = (broker: number) => (broker === leader ? 'leader' : isr.includes(broker) ? 'in sync' : 'out of sync');
  return {
    topic,
    partition,
    state:
      fork !== null
        ? 'forked'
        : disagreements.length > 0
          ? 'inconsistent'
          : unread.size + untrackedCount > 0
            ? 'incomplete'
            : 'consistent',
    replicas: [...logs].map(([broker, log]) => ({ broker, role: roleOf(broker), ...log })),
    fork,
    unread: [...unread].map(([broker, why]) => ({ broker, ...why })),
    unmatchedCount,
    disagreements,
    untrackedCount,
  };
}

function printDisagreements(result: ReturnType<typeof resultOf>, context: Context): void {
  for (const { broker, keyCount, firstOffset, openTransactions } of result.disagreements) {
    const subject = `The replica of ${partitionName(result)} on broker ${broker}`;
    if (keyCount > 0)
      context.say(
        `${subject} has values for ${countText(keyCount, 'key')} that another replica lacks, from offset ${firstOffset} on.`,
      );
    if (openTransactions.length > 0)
      context.say(
        `${subject} has ${countText(openTransactions.length, 'open transaction')} that another replica lacks, from offset ${Math.min(...openTransactions)} on.`,
      );
  }
}

function printFork(result: ReturnType<typeof resultOf>, context: Context): void {
  const { firstOffset, lastOffset, offsetCount, records } = result.fork!;
  const where = `${countText(offsetCount, 'offset')} from ${firstOffset} to ${lastOffset}`;
  context.say(`The replicas of ${partitionName(result)} differ at ${where}. At offset ${firstOffset}, they have:`);
  const rows = result.replicas.map(({ broker, role, startOffset, endOffset }) => {
    const record = records.find((each) => each.broker === broker);
    return {
      broker,
      role,
      log: startOffset < endOffset ? `${startOffset}-${endOffset - 1}` : 'empty',
      epoch: record?.leaderEpoch ?? null,
      // A producer may set a timestamp that is no date.
      timestamp: record === undefined ? null : (new Date(record.timestampMs).toJSON() ?? record.timestampMs),
      key: record?.key ?? null,
      value: record?.type === 'record' ? record.value : `(${record?.type ?? 'no record was read'})`,
    };
  });
  context.print(rows, 'table');
}
