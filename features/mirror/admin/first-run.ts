/**
 * Waits for the brokers' first run of a new or changed mirror, because a source that the CLI can reach may be
 * unreachable for them.
 */
import type { Client } from '#client/client.ts';
import { backOff } from '#client/with-retries.ts';
import type { SyncTask } from '#engine/protocol/mirror-report.ts';
import { countText } from '../../common/text/count-text.ts';
import { type MirrorStatus, readMirrorStatus, sum } from './status.ts';

/** Transient errors, such as a pending leader election, clear within this time. */
const errorGraceMs = 5000;
const alignmentTimeoutMs = 30_000;

export interface StartedMirror {
  readonly status: MirrorStatus;
  /** Whether each of the coordinator's tasks has run. */
  readonly isSynced: boolean;
}

export async function untilStarted(client: Client, name: string, timeoutMs: number): Promise<StartedMirror> {
  let deadlineMs = performance.now() + timeoutMs;
  let errorFreeAtMs = performance.now();
  for (let attempt = 0; ; attempt++) {
    const status = await readMirrorStatus(client, name);
    const { definition, topics, sync } = status;
    const isSynced = definition.state !== 'MIRRORING' || hasSynced(status);
    const nowMs = performance.now();
    if (isSynced) deadlineMs = Math.min(deadlineMs, nowMs + alignmentTimeoutMs);
    // Not all brokers of the source can describe a topic that was created just now.
    const isMissingTopics = definition.version === 1 && sum(sync ?? [], 'missingCount') > 0;
    if (!isMissingTopics && topics.every(({ errors }) => errors.length === 0)) errorFreeAtMs = nowMs;
    const topicCount = sync?.find(({ task }) => task === 'topics')?.count ?? 0;
    const isAligned = topics.length >= topicCount && topics.every((each) => each.aligning + each.unknown === 0);
    const isSettled = isSynced && ((isAligned && errorFreeAtMs === nowMs) || nowMs - errorFreeAtMs > errorGraceMs);
    if (isSettled || nowMs > deadlineMs) return { status, isSynced };
    await backOff(attempt);
  }
}

function hasSynced({ definition, sync }: MirrorStatus): boolean {
  const tasks: Record<SyncTask, boolean> = {
    topics: true,
    groups: definition.groupsInclude.length > 0,
    acls: definition.copiesAcls,
    schemas: definition.schemaRegistryUrl !== null,
  };
  if (sync?.some(({ task, error }) => task === 'topics' && error !== null)) return true;
  const ended = sync?.filter(({ succeededAtMs, error }) => succeededAtMs !== null || error !== null) ?? [];
  return Object.entries(tasks).every(([name, isNeeded]) => !isNeeded || ended.some(({ task }) => task === name));
}

/** Null if the mirror works. Failed partitions do not count, because they are expected after a failback. */
export function startFailure({ status: { name, definition, topics, sync }, isSynced }: StartedMirror): string | null {
  if (definition.state !== 'MIRRORING') return null;
  const hasErrors = topics.some(({ errors }) => errors.length > 0) || sync?.some(({ error }) => error !== null);
  if (isSynced && !hasErrors) return null;
  const state = hasErrors ? 'has errors, and brokers keep trying' : 'has not finished its first sync yet';
  return `Mirror ${name} is stored, but ${state}. See \`millrace mirror status ${name}\`.`;
}

/** A new mirror has also failed if it cannot copy a topic that it selects. */
export function creationFailure(started: StartedMirror): string | null {
  const { name, sync } = started.status;
  const missingCount = sum(sync ?? [], 'missingCount');
  if (missingCount === 0) return startFailure(started);
  return `Mirror ${name} is stored, but cannot copy ${countText(missingCount, 'selected topic')}. See \`millrace mirror status ${name}\`.`;
}
