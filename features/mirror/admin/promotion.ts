/**
 * The checks before a mirror is stopped: the user's permissions and, for a promotion, verification against the source.
 */
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { alterMirroredLogs, preparePromotion } from '#client/mirrors.ts';
import { isRetriable } from '#client/with-retries.ts';
import { anyOf } from '#engine/base/mirror-selection.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import type { PromotionCheck, PromotionRequest } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '../../common/command-error.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { brokerTimeoutMs, mirrorsOfTopics } from '../../common/mirrored-topics.ts';
import { pause } from '../../common/pause.ts';
import { countText } from '../../common/text/count-text.ts';
import { namesText } from '../../common/text/names-text.ts';
import { printable } from '../../common/text/printable.ts';
import { type CutoverWaitOptions, removeMirrorConfig } from './open-topics.ts';
import { recoveryAdvice } from './problems.ts';
import { gapsIn, type MirrorStatus, readMirrorStatus, skippedIn, sum } from './status.ts';

const pollMs = 100;
const maxFenceLagSeconds = 10;

/** Throws CommandError if this user could stop the mirror, but not open its topics afterwards. */
export async function checkCutoverAccess(client: Client, status: MirrorStatus): Promise<void> {
  const node = (await client.admin.nodes()).find((id) => status.unresponsive.every(({ broker }) => broker !== id));
  const request = { mirror: status.name, action: mirrorAction.describe, timeoutMs: 0, partitions: [] };
  try {
    await alterMirroredLogs(client, node ?? status.coordinator, request, brokerTimeoutMs);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.CLUSTER_AUTHORIZATION_FAILED) throw error;
    throw new CommandError('Nothing was changed: a cutover needs Alter on the cluster');
  }
  const denied: string[] = [];
  for (const piece of inChunks(status.topics.map(({ topic }) => topic))) {
    const described = await mirrorsOfTopics(client, piece);
    for (const [topic, error] of await removeMirrorConfig(client, piece, true)) {
      const isHidden = error?.code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION && error !== null && !described.has(topic);
      if (isHidden || error?.code === errorCode.TOPIC_AUTHORIZATION_FAILED) denied.push(topic);
    }
  }
  if (denied.length === 0) return;
  throw new CommandError(
    `Nothing was changed: a cutover needs DescribeConfigs and AlterConfigs on ${namesText(denied)}`,
  );
}

/** The promotion blockers in the brokers' reports. Pure. */
export function localBlockers({ name, definition, topics, unresponsive }: MirrorStatus): PromotionCheck {
  const fatal = (blockers: readonly string[]): PromotionCheck => ({ blockers, isFatal: true, groupCount: 0 });
  if (definition.state === 'PAUSED')
    return fatal([`The mirror is paused; \`millrace mirror resume ${name}\` resumes it.`]);
  const failures = topics.flatMap(({ topic, failures }) =>
    failures.map(
      ({ partition, reason, message }) =>
        `${topic}-${partition} has failed: ${message} ${recoveryAdvice(name, reason)}`,
    ),
  );
  if (failures.length > 0) return fatal(failures);
  const unlisted = topics.map(({ topic, failed, failures }) => ({ topic, count: failed - failures.length }));
  const describe = (state: string, counts: readonly { topic: string; count: number }[]): string[] => {
    const own = counts.filter(({ count }) => count > 0);
    const names = namesText(own.map(({ topic }) => topic));
    return own.length === 0 ? [] : [`${countText(sum(own, 'count'), 'partition')} ${state}: ${names}.`];
  };
  const countsOf = (key: 'aligning' | 'unknown') => topics.map((each) => ({ topic: each.topic, count: each[key] }));
  const blockers = [
    ...unresponsive.map(({ broker, reason }) => `Broker ${broker} does not report: ${reason}.`),
    ...describe('in the state FAILED', unlisted),
    ...describe('in the state LOG_ALIGNMENT', countsOf('aligning')),
    ...describe('that no broker reports', countsOf('unknown')),
  ];
  return { blockers, isFatal: false, groupCount: 0 };
}

/** Producers wait from the fence until the promotion, so it is set only when the mirror has nearly caught up. Pure. */
export function fenceBlockers(status: MirrorStatus): readonly string[] {
  const { blockers } = localBlockers(status);
  const lagging = status.topics.filter(
    (topic) => topic.lastKnownLagRecords > 0 && (topic.lagSeconds ?? 0) > maxFenceLagSeconds,
  );
  if (lagging.length === 0) return blockers;
  const names = namesText(lagging.map(({ topic }) => topic));
  return [
    ...blockers,
    `Producers are fenced only when the lag is below ${maxFenceLagSeconds} s. It is higher in ${names}.`,
  ];
}

export interface VerifiedPromotion extends PromotionCheck {
  /** What the coordinator leaves out. Missing if it was not asked. */
  readonly skipped?: readonly string[];
  /** The read-only topics that were to be promoted when the check began, including waived ones. */
  readonly topics?: readonly string[];
}

/**
 * Waits until the mirror has fully caught up. Returns the last check, which has blockers if the wait failed, or null if
 * another command stopped the mirror.
 */
export async function verifyPromotion(
  client: Client,
  request: PromotionRequest,
  { timeoutMs, signal, onWait }: CutoverWaitOptions,
): Promise<VerifiedPromotion | null> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const check = await checkOnce(client, request);
    if (check === null || check.blockers.length === 0 || check.isFatal) return check;
    if (signal?.aborted || performance.now() > deadlineMs) return check;
    onWait?.(check.blockers);
    await pause(pollMs, signal);
  }
}

/** Fences topics that were cut over earlier. Throws CommandError. */
export async function fenceMovedTopics(
  client: Client,
  request: PromotionRequest,
  { timeoutMs, signal }: CutoverWaitOptions,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  const failure = (reason: string) =>
    new CommandError(`The topics are writable here, but not all are fenced at the source: ${printable(reason)}`);
  for (;;) {
    const { coordinator, definition, locations } = await readMirrorStatus(client, request.mirror);
    if (definition.state === 'PAUSED') throw failure('the mirror is paused');
    if (locations.groups === null) throw failure(`broker ${coordinator} cannot read the mirror's state`);
    const { blockers, isFatal } = await preparePromotion(client, coordinator, { ...request, onlyFences: true });
    if (blockers.length === 0) return;
    if (isFatal || signal?.aborted || performance.now() > deadlineMs) throw failure(blockers.join(' '));
    await pause(pollMs, signal);
  }
}

/** The status of the topics that match. Without patterns, that is all of them. Pure. */
export function limitedTo(status: MirrorStatus, patterns: readonly string[] | undefined): MirrorStatus {
  if (patterns === undefined) return status;
  const isWanted = anyOf(patterns);
  return { ...status, topics: status.topics.filter(({ topic }) => isWanted(topic)) };
}

async function checkOnce(client: Client, request: PromotionRequest): Promise<VerifiedPromotion | null> {
  try {
    const read = async () => limitedTo(await readMirrorStatus(client, request.mirror), request.topics);
    const unwaived = (status: MirrorStatus) => ({
      ...status,
      topics: status.topics.filter(({ topic }) => !request.waived?.topics.includes(topic)),
    });
    const status = await read();
    if (status.definition.state === 'STOPPED') return null;
    // Producers are not fenced for a promotion that cannot succeed.
    const before = localBlockers(unwaived(status));
    if (before.isFatal) return before;
    const lagging = request.fencesProducers ? fenceBlockers(unwaived(status)) : [];
    if (lagging.length > 0) return { ...before, blockers: lagging };
    const ofSource = await preparePromotion(client, status.coordinator, request);
    const latest = await read();
    if (latest.definition.state === 'STOPPED') return null;
    const after = localBlockers(unwaived(latest));
    if (after.isFatal) return after;
    const topics = status.topics.map(({ topic }) => topic);
    const changed =
      latest.topics.map(({ topic }) => topic).join() === topics.join()
        ? []
        : ["The mirror's topics have just changed."];
    const skipped = [...(ofSource.gaps ?? []), ...skippedIn(latest.sync), ...gapsIn(latest.topics)];
    return { ...ofSource, blockers: [...ofSource.blockers, ...after.blockers, ...changed], skipped, topics };
  } catch (error) {
    if (!isError(error) || !isRetriable(error)) throw error;
    return { blockers: [error.message], isFatal: false, groupCount: 0 };
  }
}
