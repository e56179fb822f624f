/** `millrace scrub run` and `millrace scrub status`. */
import { setTimeout } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { askScrubber } from '#client/scrubber.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import {
  isUnresolved,
  isWholePass,
  type RemoteScrub,
  type ScrubPass,
  type ScrubStatus,
} from '#engine/protocol/scrub-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { adviceFor } from '#features/health/corruption.ts';
import { failureText, offsetsText } from '#features/health/scrub-texts.ts';
import type { CommonOptions, Context } from '../context.ts';

const pollMs = 250;
export const progressMs = 5000;
const noScrubber = "It runs Apache Kafka, or a proxy hides Millrace's APIs.";

export interface ScrubOptions extends Pick<CommonOptions, 'format'> {
  readonly topic?: readonly string[];
  readonly broker?: number;
  readonly throttle?: number;
}

/** The broker's status, or the reason why it is unavailable. */
type Result = ScrubStatus | string;

export async function runScrub(client: Client, options: ScrubOptions, context: Context): Promise<void> {
  const named = (options.topic ?? []).map((name) => ({ name }));
  const { topics } = await client.call(apiKey.Metadata, { topics: named, allowAutoTopicCreation: false });
  for (const { errorCode, name } of topics) throwIfError(errorCode, `topic ${name}`);
  report(await queryBrokers(client, options, (node) => scrubBroker(client, node, options, context)), options, context);
}

export async function showScrubs(client: Client, options: ScrubOptions, context: Context): Promise<void> {
  report(
    await queryBrokers(client, options, async (node) => (await askScrubber(client, node)) ?? noScrubber),
    options,
    context,
  );
}

async function queryBrokers(client: Client, { broker }: ScrubOptions, ask: (node: number) => Promise<Result>) {
  const { brokers } = await registeredBrokers(client);
  const chosen = brokers.filter(({ brokerId }) => broker === undefined || brokerId === broker);
  if (chosen.length === 0) throw new CommandError(`The cluster has no broker ${broker}.`);
  const asked = chosen.map(
    async ({ brokerId, isFenced }): Promise<[number, Result]> => [
      brokerId,
      isFenced ? 'It is down.' : await ask(brokerId).catch(failureText),
    ],
  );
  return (await Promise.all(asked)).sort(([a], [b]) => a - b);
}

async function scrubBroker(client: Client, node: number, options: ScrubOptions, context: Context): Promise<Result> {
  const start = { topics: options.topic ?? null, bytesPerSecond: Math.ceil(options.throttle ?? 0) };
  let status = await askScrubber(client, node, { start });
  if (!status?.pass) return noScrubber;
  const { startedMs, topics } = status.pass;
  if (topics !== null && start.topics?.every((topic) => topics.includes(topic)) !== true) {
    return 'It is still running a scrub of other topics.';
  }
  for (
    let shownMs = performance.now();
    status?.pass?.startedMs === startedMs;
    status = await askScrubber(client, node)
  ) {
    if (status.pass.endedMs >= 0) return status;
    if (performance.now() - shownMs >= progressMs) {
      shownMs = performance.now();
      context.streams.stderr.write(`Broker ${node} has verified ${progressText(status.pass)}.\n`);
    }
    await setTimeout(pollMs);
  }
  return 'Its scrub was interrupted.';
}

function progressText({ verifiedLogs, totalLogs, verifiedBytes }: ScrubPass): string {
  return `${verifiedLogs} of ${totalLogs} logs (${sizeText(verifiedBytes)})`;
}

function report(results: readonly [number, Result][], { format }: ScrubOptions, context: Context): void {
  const isGood = (result: Result) =>
    typeof result !== 'string' && result.unresolvedCount === 0 && (result.pass === null || isWholePass(result.pass));
  if (!results.every(([, result]) => isGood(result))) context.status = 1;
  if (format === 'json') {
    const brokers = results.map(([broker, result]) => ({
      broker,
      ...(typeof result === 'string' ? { error: result } : result),
    }));
    context.say(JSON.stringify(brokers, null, 2));
    return;
  }
  for (const [broker, result] of results) context.say(summaryOf(broker, result));
  const found = results.flatMap(([broker, result]) =>
    typeof result === 'string' ? [] : result.corruptions.map((each) => ({ ...each, broker })),
  );
  const rows = found.map((each) => {
    const { broker, topic, partition, state, detail } = each;
    return { broker, topic, partition, offsets: offsetsText(each), state, detail };
  });
  if (rows.length > 0) context.print(rows, format);
  else if (context.status !== 1 && results.every(([, result]) => hasScrubbed(result)))
    context.say('No corruption was found.');
  for (const advice of new Set(found.filter(isUnresolved).map(adviceFor))) context.say(advice);
}

function hasScrubbed(result: Result): boolean {
  return typeof result !== 'string' && Math.max(result.completedMs, result.pass?.endedMs ?? -1) >= 0;
}

function summaryOf(broker: number, result: Result): string {
  if (typeof result === 'string') return `Broker ${broker} was not checked. ${result}`;
  const { pass, completedMs, unresolvedCount, corruptions } = result;
  const completed =
    completedMs < 0
      ? 'has not completed a scrub of all logs yet'
      : `last verified all logs at ${new Date(completedMs).toISOString()}`;
  const unlisted = unresolvedCount - corruptions.filter(isUnresolved).length;
  const more = unlisted > 0 ? ` ${unlisted} more corrupt ranges are listed only in its log.` : '';
  if (pass === null) return `Broker ${broker} ${completed}.${more}`;
  const when = pass.endedMs < 0 ? 'so far' : `at ${new Date(pass.endedMs).toISOString()}`;
  const skipped = pass.skippedLogs === 0 ? '' : ` The offline or unreadable logs include ${pass.skipped.join(', ')}.`;
  return `Broker ${broker} verified ${progressText(pass)} ${when}.${skipped}${more}${remoteText(pass.remote)}`;
}

function remoteText(remote: RemoteScrub | undefined): string {
  if (remote === undefined) return '';
  const { segmentCount, missingCount, missing, error } = remote;
  if (error !== undefined) return ` Its remote segments were not checked: ${printable(error)}`;
  if (missingCount === 0) return segmentCount === 0 ? '' : ` It found ${countText(segmentCount, 'remote segment')}.`;
  const lines = missing.map((text) => `\n  ${printable(text)}`).join('');
  return ` Tiered storage has ${countText(missingCount, 'fault')}, and \`millrace remote check\` lists all:${lines}`;
}
