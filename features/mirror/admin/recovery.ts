/** Resumes failed partitions, at the cost of losing records. */
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { backOff, isRetriable } from '#client/with-retries.ts';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { failureRecoveries, type PartitionFailure } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '../../common/command-error.ts';
import { surveyBrokers } from './brokers.ts';
import { changeMirror, requireNotStopped } from './definitions.ts';
import { alterLogs } from './logs.ts';
import { recoveryAdvice } from './problems.ts';
import { mirrorStatus, sum } from './status.ts';
import { deleteTopics, readOnlyTopics } from './topics.ts';
import { lowerOffsets } from './truncated-offsets.ts';

export interface Recovery extends PartitionFailure {
  readonly topic: KnownTopic;
  readonly action: (typeof failureRecoveries)[keyof typeof failureRecoveries];
}

export interface RecoveryPlan {
  readonly recoveries: readonly Recovery[];
  /** Partitions that may have failed too: they are aligning, no broker reports them, or the reports were full. */
  readonly unlistedCount: number;
}

const alignmentTimeoutMs = 10_000;
const retryTimeoutMs = 30_000;

/** Changes nothing. Throws CommandError. */
export async function planRecovery(
  client: Client,
  mirror: string,
  isSelected: (topic: string) => boolean,
): Promise<RecoveryPlan> {
  // A failed partition briefly reports LOG_ALIGNMENT whenever its broker rechecks it.
  const deadlineMs = performance.now() + alignmentTimeoutMs;
  for (let attempt = 0; ; attempt++) {
    const plan = await readPlan(client, mirror, isSelected);
    if (plan.unlistedCount === 0 || performance.now() > deadlineMs) return plan;
    await backOff(attempt);
  }
}

async function readPlan(client: Client, mirror: string, isSelected: (topic: string) => boolean): Promise<RecoveryPlan> {
  // The IDs are read first, so that a failure is never applied to a later topic of the same name.
  const known = await readOnlyTopics(client, mirror);
  const status = mirrorStatus(mirror, await surveyBrokers(client), known);
  requireNotStopped(mirror, status.definition);
  if (status.definition.state === 'PAUSED') {
    throw new CommandError(`A paused mirror cannot be recovered; \`millrace mirror resume ${mirror}\` resumes it`);
  }
  const byName = new Map(known.map((topic) => [topic.name, topic]));
  const selected = status.topics.filter(({ topic }) => isSelected(topic));
  const recoveries = selected.flatMap(({ topic: name, failures }) => {
    const topic = byName.get(name);
    if (topic === undefined) return [];
    const isRecopied = failures.some(({ reason }) => failureRecoveries[reason] === 'recopy');
    return failures.map((failure): Recovery => {
      return { ...failure, topic, action: isRecopied ? 'recopy' : failureRecoveries[failure.reason] };
    });
  });
  const suspectCount = sum(selected, 'failed') + sum(selected, 'aligning') + sum(selected, 'unknown');
  return { recoveries, unlistedCount: suspectCount - recoveries.length };
}

/** What a recovery destroys. */
export function lossText(mirror: string, { action, reason, topic, endOffset, recoveryOffset }: Recovery): string {
  switch (action) {
    case 'truncate':
      return `Truncates the log to offset ${recoveryOffset}. Its records from there up to offset ${endOffset - 1} exist only here, and are lost. Committed offsets beyond it are lowered.`;
    case 'skip':
      return `Deletes the log, which ends at offset ${endOffset}, and continues at ${recoveryOffset}. The source no longer has the earlier records, so they are lost.`;
    case 'recopy':
      return `Deletes topic ${topic.name} with all its partitions and committed offsets, and copies it again. Records that the source no longer has are lost.`;
    case 'none':
      if (reason === 'rejected') return 'Tries to append the batch again. Nothing is lost.';
      return `Changes nothing. ${recoveryAdvice(mirror, reason)}`;
  }
}

/** Returns the truncations and skips that did not happen, with the reason. */
export async function executeRecovery(
  client: Client,
  mirror: string,
  recoveries: readonly Recovery[],
  warn: (text: string) => void,
): Promise<Map<Recovery, string>> {
  const byAction = Map.groupBy(recoveries, ({ action }) => action);
  const errors = new Map<Recovery, string>();
  // The mirror may have been promoted while the user read the plan, and its topics then have new records.
  const readOnly = new Set((await readOnlyTopics(client, mirror)).map(({ id }) => id));
  requireNotStopped(mirror, mirrorStatus(mirror, await surveyBrokers(client), []).definition);
  const recopied = new Set(byAction.get('recopy')?.map(({ topic }) => topic));
  await deleteTopics(
    client,
    [...recopied].filter(({ id }) => readOnly.has(id)),
  );
  const truncations = byAction.get('truncate') ?? [];
  const nameOf = ({ topic, partition }: Recovery): string => `${topic.name}-${partition}`;
  const ends = truncations
    .filter(({ topic }) => readOnly.has(topic.id))
    .map((each) => [nameOf(each), each.recoveryOffset] as const);
  const unlowered = await lowerOffsets(client, new Map(ends), warn);
  for (const each of truncations) if (unlowered.has(nameOf(each))) errors.set(each, unlowered.get(nameOf(each))!);
  await moveLogEnds(
    client,
    mirror,
    'truncate',
    truncations.filter((each) => !errors.has(each)),
    errors,
  );
  await moveLogEnds(client, mirror, 'skip', byAction.get('skip') ?? [], errors);
  // With a new version, brokers check their failed partitions again at once.
  await changeMirror(client, mirror, () => ({}));
  // Brokers keep reporting the stored failures until the partitions are realigned.
  await untilAligned(
    client,
    mirror,
    recoveries.filter((each) => each.action !== 'none' && !errors.has(each)),
  );
  return errors;
}

async function untilAligned(client: Client, mirror: string, recovered: readonly Recovery[]): Promise<void> {
  const keyOf = (topic: string, { partition, reason, endOffset }: PartitionFailure) =>
    `${topic} ${partition} ${reason} ${endOffset}`;
  const keys = new Set(recovered.map((each) => keyOf(each.topic.name, each)));
  const deadlineMs = performance.now() + alignmentTimeoutMs;
  for (let attempt = 0; performance.now() < deadlineMs; attempt++) {
    const { topics } = mirrorStatus(mirror, await surveyBrokers(client), []);
    if (
      topics.every(
        ({ topic, aligning, failures }) => aligning === 0 && failures.every((each) => !keys.has(keyOf(topic, each))),
      )
    )
      return;
    await backOff(attempt);
  }
}

async function moveLogEnds(
  client: Client,
  mirror: string,
  action: 'truncate' | 'skip',
  recoveries: readonly Recovery[],
  errors: Map<Recovery, string>,
): Promise<void> {
  const deadlineMs = performance.now() + retryTimeoutMs;
  let left = recoveries;
  for (let attempt = 0; left.length > 0 && performance.now() < deadlineMs; attempt++) {
    if (attempt > 0) await backOff(attempt);
    const current = new Map((await client.admin.allTopics()).map((topic) => [topic.id, topic]));
    const changes = left.map((recovery) => {
      const { topic, partition, endOffset: afterOffset, recoveryOffset: offset } = recovery;
      return { topic: current.get(topic.id) ?? topic, partition, afterOffset, offset, recovery };
    });
    const retried: Recovery[] = [];
    await alterLogs(client, { mirror, action: mirrorAction[action] }, changes, (results) => {
      for (const { change, log, error } of results) {
        const { recovery, offset } = change;
        if (isRetriable(error)) retried.push(recovery);
        if (error !== null) errors.set(recovery, error.message);
        else if (action === 'truncate' ? log!.endOffset <= offset : log!.endOffset >= offset) errors.delete(recovery);
        else errors.set(recovery, `the log has changed meanwhile, and ends at offset ${log!.endOffset}`);
      }
    });
    left = retried;
  }
}
