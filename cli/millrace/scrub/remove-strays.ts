// `millrace scrub remove-strays`.

import type { Client } from '#client/client.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { askScrubber } from '#client/scrubber.ts';
import { describeStrayLogs } from '#client/stray-logs.ts';
import { parseDirectoryName, strayDirectoryName, strayIdOf } from '#engine/log/files/file-names.ts';
import type { Corruption } from '#engine/protocol/scrub-report.ts';
import type { DescribedStrayLog, StrayLogRemoval } from '#engine/protocol/stray-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isConfirmed } from '#features/common/confirm.ts';
import { inChunks } from '#features/common/in-chunks.ts';
import { ageText } from '#features/common/text/age-text.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { failureText } from '#features/health/scrub-texts.ts';
import { brokerIsDown, strayLogsAreNotReported } from '#features/health/stray-logs.ts';
import type { CommonOptions, Context } from '../context.ts';

/** A stray log must meet every condition that is given. */
export interface RemoveStraysOptions extends Pick<CommonOptions, 'format'> {
  readonly names: readonly string[];
  readonly broker?: number;
  readonly topic?: readonly string[];
  /** Milliseconds. */
  readonly olderThan?: number;
  readonly dryRun?: true;
  readonly yes?: true;
}

interface Chosen extends DescribedStrayLog {
  readonly broker: number;
  readonly outcome?: StrayLogRemoval['outcome'] | 'unknown';
}

const removalsPerRequest = 100;

/** Sets the exit status to 1 if a selected log stays, a named one is not found, or a broker could not be checked. */
export async function removeStrays(client: Client, options: RemoveStraysOptions, context: Context): Promise<void> {
  const isJson = options.format === 'json';
  const tell = (line: string) => context.streams[isJson ? 'stderr' : 'stdout'].write(`${printable(line)}\n`);
  const problems: string[] = [];
  const { clusterId, chosen } = await choose(client, options, problems);
  const removable = chosen.filter(({ keptBecause }) => keptBecause === null);
  const staying = chosen.filter(({ keptBecause }) => keptBecause !== null);
  for (const log of staying) problems.push(keptText(log));
  for (const problem of problems) tell(problem);
  if (removable.length > 0) tell(`To be deleted from cluster ${clusterId}:`);
  else if (chosen.length === 0) tell('No matching stray log was found.');
  for (const { broker, directory, name, sizeBytes, ageMs } of removable) {
    const age = ageMs === null ? 'unknown' : ageText(ageMs / 1000);
    tell(`  broker ${broker}  ${directory}/${name}  ${countText(sizeBytes, 'byte')}  age ${age}`);
  }
  let results: readonly Chosen[] = removable;
  if (removable.length > 0 && !options.dryRun) {
    if (!options.yes) await confirm(removable, context);
    const earlierCount = problems.length;
    results = await removeAll(client, removable, problems);
    for (const problem of problems.slice(earlierCount)) tell(problem);
    const absentCount = results.filter(({ outcome }) => outcome === 'absent').length;
    const gone = absentCount === 0 ? '' : ` ${absentCount.toLocaleString('en')} had already been removed.`;
    tell(`Deleted ${amountText(results.filter(({ outcome }) => outcome === 'removed'))}.${gone}`);
  }
  const logs = [...results, ...staying.map((log) => ({ ...log, outcome: 'kept' }))];
  if (isJson) context.say(JSON.stringify({ clusterId, logs, problems }, null, 2));
  if (problems.length > 0) context.status = 1;
}

async function confirm(logs: readonly Chosen[], { streams }: Context): Promise<void> {
  streams.stderr.write(`They may be the only copy of their records. Delete ${amountText(logs)} for good? (y/n)\n`);
  if (!(await isConfirmed(streams.stdin))) throw new CommandError('Nothing was changed. In scripts, add --yes.');
}

async function choose(client: Client, options: RemoveStraysOptions, problems: string[]) {
  const { clusterId, brokers } = await registeredBrokers(client);
  const asked = brokers.filter(({ brokerId }) => brokerId === (options.broker ?? brokerId));
  if (asked.length === 0) throw new CommandError(`The cluster has no broker ${options.broker}.`);
  const found: Chosen[] = [];
  for (const { brokerId: broker, isFenced } of asked.toSorted((a, b) => a.brokerId - b.brokerId)) {
    const failure = isFenced ? brokerIsDown : await collect(client, broker, options, found).catch(failureText);
    if (failure !== null) problems.push(`Could not check broker ${broker} for stray logs. ${failure}`);
  }
  for (const name of options.names) {
    if (!found.some((log) => log.name === name)) problems.push(`${name} was not found among the selected stray logs.`);
  }
  // A repair reads the stray logs of all replicas, but only its own broker knows that it is pending.
  const running = found.length === 0 ? [] : brokers.filter(({ isFenced }) => !isFenced);
  const scrubs = await Promise.all(running.map(({ brokerId }) => askScrubber(client, brokerId)));
  const pending = scrubs.flatMap((scrub) => scrub?.corruptions.filter(({ state }) => state === 'pending') ?? []);
  const chosen = found.map((log) => {
    const isNeeded = log.keptBecause === null && pending.some((range) => isOf(log, range));
    return isNeeded ? { ...log, keptBecause: 'another replica waits for a repair' } : log;
  });
  return { clusterId, chosen };
}

/** Adds the broker's selected logs to `found`. Returns why it may have others, or null. */
async function collect(client: Client, broker: number, options: RemoveStraysOptions, found: Chosen[]) {
  let unread: string | undefined;
  for (let after: string | undefined = ''; after !== undefined; ) {
    const report = await describeStrayLogs(client, broker, { page: { after } });
    if (report === null) return strayLogsAreNotReported;
    for (const log of report.logs) if (isSelected(log, options)) found.push({ broker, ...log });
    unread ??= report.unreadDirectories[0];
    after = report.logs.length < report.count ? report.logs.at(-1)?.name : undefined;
  }
  return unread === undefined ? null : `${unread} cannot be read.`;
}

function isSelected(log: DescribedStrayLog, { names, topic: topics, olderThan }: RemoveStraysOptions): boolean {
  const { partition } = parseDirectoryName(log.name);
  return (
    (names.length === 0 || names.includes(log.name)) &&
    (topics?.some((topic) => isOf(log, { topic, partition })) ?? true) &&
    (olderThan === undefined || (log.ageMs !== null && log.ageMs >= olderThan))
  );
}

/** The name of a long topic is shortened in that of its stray log. */
function isOf({ name }: DescribedStrayLog, { topic, partition }: Pick<Corruption, 'topic' | 'partition'>): boolean {
  return name === strayDirectoryName(topic, partition, strayIdOf(name));
}

async function removeAll(client: Client, logs: readonly Chosen[], problems: string[]): Promise<Chosen[]> {
  const results: Chosen[] = [];
  for (const [broker, own] of Map.groupBy(logs, (log) => log.broker)) {
    let failure: string | undefined;
    for (const piece of inChunks(own, removalsPerRequest)) {
      const removeStrayLogs = piece.map(({ directory, name }) => ({ directory, name }));
      const status = failure ?? (await askScrubber(client, broker, { removeStrayLogs }).catch(failureText));
      const removals = typeof status === 'string' ? undefined : status?.strayLogRemovals;
      if (removals === undefined) failure = typeof status === 'string' ? status : strayLogsAreNotReported;
      results.push(...piece.map((log, at): Chosen => ({ ...log, outcome: 'unknown', ...removals?.[at] })));
    }
    if (failure !== undefined) problems.push(`Could not delete the stray logs of broker ${broker}. ${failure}`);
  }
  for (const log of results) if (log.outcome === 'kept') problems.push(keptText(log));
  return results;
}

function keptText({ broker, name, keptBecause }: Chosen): string {
  return `Broker ${broker} keeps ${name}, because ${keptBecause}.`;
}

function amountText(logs: readonly Chosen[]): string {
  return `${countText(logs.length, 'stray log')} (${sizeText(logs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))})`;
}
