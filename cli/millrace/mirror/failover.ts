/** `millrace mirror failover` */
import type { Command } from 'commander';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { gapsIn, type MirrorStatus, skippedIn, sum } from '#features/mirror/admin/status.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';
import { Cutover } from './cutover.ts';
import { timeText, truncateLines } from './report.ts';

export async function failover(command: Command, context: Context): Promise<void> {
  await context.withClient(command, async (client) => {
    const cutover = new Cutover(client, command, context, 'failover');
    const { name, report, patterns } = cutover;
    let status = await cutover.begin();
    const wasStopped = cutover.isStopped(status.definition);
    if (!wasStopped && command.opts<{ yes?: true }>().yes !== true) {
      for (const line of risksOf(status)) report.note(line);
      const what =
        patterns === undefined
          ? `mirror ${name} permanently`
          : `mirroring ${namesText(status.topics.map(({ topic }) => topic))}`;
      await report.confirm(`Stop ${what}, and make ${countText(status.topics.length, 'topic')} writable?`);
      status = await cutover.begin();
    }
    using signals = new CommandSignals();
    await cutover.stop(async () => status.topics.map(({ topic }) => topic));
    const result = await cutover.open(signals);
    report.result({ name, ...result, statusBefore: status });
    if (wasStopped) report.say(`${cutover.stoppedText}; transactions that were aborted earlier are not listed.`);
    else for (const line of risksOf(status)) report.say(line);
    cutover.show(result);
  });
}

/** Describes the records that a failover may lose or redeliver. */
function risksOf({ definition, topics, sync }: MirrorStatus): string[] {
  const lines = lagLines(topics);
  if (definition.state === 'PAUSED')
    lines.unshift('The mirror was paused. Records and offsets that the source received since then are missing here.');
  const failed = topics.flatMap(({ topic, failures }) =>
    failures.map(
      ({ partition, endOffset, message }) => `${topic}-${partition} failed at offset ${endOffset}: ${message}`,
    ),
  );
  lines.push(...truncateLines(failed), ...truncateLines([...skippedIn(sync), ...gapsIn(topics)]));
  const late = topics.filter(({ startingLate }) => startingLate > 0).map(({ topic }) => topic);
  if (late.length > 0) lines.push(`The source's oldest records are missing in ${namesText(late)}.`);
  if (!sync?.some((each) => each.task === 'topics' && (each.succeededAtMs ?? each.storedSuccessMs)))
    lines.push('It is unknown whether the source has selected topics that are not mirrored.');
  if (definition.groupsInclude.length === 0) return [...lines, 'Group offsets are not mirrored.'];
  const ofGroups = sync?.find(({ task }) => task === 'groups');
  const copiedAtMs = ofGroups?.succeededAtMs ?? ofGroups?.storedSuccessMs ?? null;
  const when = copiedAtMs === null ? 'at an unknown time' : `at ${timeText(copiedAtMs)}`;
  return [...lines, `Group offsets were last copied ${when}. Consumers repeat what they processed after that.`];
}

function lagLines(topics: MirrorStatus['topics']): string[] {
  const unknownCount = sum(topics, 'unmeasured');
  const unknown = unknownCount === 0 ? [] : [`The lag of ${countText(unknownCount, 'partition')} is unknown.`];
  if (unknownCount >= sum(topics, 'partitions')) return unknown;
  const lagging = topics.filter((topic) => topic.lastKnownLagRecords > 0).map(({ topic }) => topic);
  const where = lagging.length === 0 ? '' : ` (${namesText(lagging)})`;
  const maxSeconds = topics.reduce((max, { lagSeconds }) => Math.max(max, lagSeconds ?? Number.POSITIVE_INFINITY), 0);
  const seconds = Number.isFinite(maxSeconds) ? ` Records of the last ${maxSeconds.toFixed(1)} s may be missing.` : '';
  return [
    `The last known lag is ${countText(sum(topics, 'lastKnownLagRecords'), 'record')}${where}.${seconds}`,
    ...unknown,
  ];
}
