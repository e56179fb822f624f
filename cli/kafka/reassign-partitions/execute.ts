/** Starts the reassignments in a plan. */
import { setTimeout as sleep } from 'node:timers/promises';
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { currentAssignments } from './current-places.ts';
import { type DirectoryMove, directoryMoves, moveDirectories, replicaName } from './directories.ts';
import { PlainError } from './plain-error.ts';
import { type PartitionAssignment, planText } from './plan.ts';
import { throttleDirectories, throttleMoves } from './throttles.ts';

/** How long moves between log directories may take to begin. */
export const defaultTimeoutMs = 10_000;
/** The interval between checks of whether a broker has the replica yet. */
const pauseMs = 100;

/** Throws CommandError or KafkaError. */
export async function execute(
  client: Client,
  plan: readonly PartitionAssignment[],
  options: ParsedOptions,
  say: (line: string) => void,
): Promise<void> {
  const ongoing = await listReassignments(client);
  if (ongoing.size > 0 && !options.has('additional')) {
    throw new PlainError(
      'Cannot execute because there is an existing partition assignment.  Use --additional to override this and create a new partition assignment in addition to the existing one. The --additional flag can also be used to change the throttle by resubmitting the current reassignment.',
    );
  }
  const up = await client.admin.nodes();
  const unknown = plan.flatMap(({ replicas }) => replicas).find((id) => !up.includes(id));
  if (unknown !== undefined) throw new CommandError(`Unknown broker id ${unknown}`);
  const current = await currentAssignments(client, plan);
  say(`Current partition replica assignment\n\n${planText(current)}\n`);
  say('Save this to use as the --reassignment-json-file option during rollback');
  const rate = options.integer('throttle') ?? -1;
  const directoryRate = options.integer('replica-alter-log-dirs-throttle') ?? -1;
  const moves = directoryMoves(plan);
  if (rate >= 0 || directoryRate >= 0) {
    say(
      'Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.',
    );
  }
  if (rate >= 0) {
    await throttleMoves(client, ongoing, plan, current, rate);
    say(`The inter-broker throttle limit was set to ${rate} B/s`);
  }
  if (directoryRate >= 0) {
    await throttleDirectories(client, new Set(moves.map(({ broker }) => broker)), directoryRate);
    say(`The replica-alter-dir throttle limit was set to ${directoryRate} B/s`);
  }
  const allowsOtherFactor = !options.has('disallow-replication-factor-change');
  const refused = await alterReassignments(client, plan, allowsOtherFactor);
  if (refused.length > 0) {
    const lines = refused.map((each) => `${partitionName(each)}: ${each.text}`);
    throw new PlainError(`Error reassigning partition(s):\n${lines.join('\n')}`);
  }
  const names = plan.map(partitionName).join(',');
  say(`Successfully started partition reassignment${plan.length === 1 ? '' : 's'} for ${names}`);
  await beginMoves(client, moves, options.integer('timeout') ?? defaultTimeoutMs, say);
}

/** Retries until each broker has learned of its new replica and can move it. Throws CommandError. */
export async function beginMoves(
  client: Client,
  moves: readonly DirectoryMove[],
  timeoutMs: number,
  say: (line: string) => void,
): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  for (let left = moves; left.length > 0; ) {
    const pending = await moveDirectories(client, left);
    for (const move of left.filter((each) => !pending.includes(each))) {
      const { directory, broker } = move;
      say(
        `Successfully started moving log directory to ${directory} for replica ${partitionName(move)} with broker ${broker} `,
      );
    }
    if (pending.length > 0 && performance.now() > endMs) {
      const names = pending.map(replicaName).join(',');
      throw new PlainError(`Timed out before log directory moves could be started for ${names}`);
    }
    if (pending.length > 0) await sleep(pauseMs);
    left = pending;
  }
}
