/** Verifies and cancels a plan's reassignments. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { findTopics, replicasIn } from './current-places.ts';
import {
  type DirectoryMove,
  directoryMoves,
  type FoundDirectories,
  findDirectories,
  replicaName,
} from './directories.ts';
import { beginMoves } from './execute.ts';
import { PlainError } from './plain-error.ts';
import type { PartitionAssignment } from './plan.ts';
import { clearThrottles } from './throttles.ts';

/** Throws KafkaError. */
export async function verify(
  client: Client,
  plan: readonly PartitionAssignment[],
  preservesThrottles: boolean,
  say: PrintLine,
): Promise<void> {
  const ongoing = await listReassignments(client);
  const topics = await findTopics(
    client,
    plan.map(({ topic }) => topic),
  );
  say('Status of partition reassignment:');
  for (const placed of plan) {
    const name = partitionName(placed);
    const [is, wanted] = [replicasIn(topics, placed) ?? [], placed.replicas].map((ids) => ids.join(','));
    if (ongoing.has(name)) say(`Reassignment of partition ${name} is still in progress.`);
    else if (is === wanted) say(`Reassignment of partition ${name} is completed.`);
    else say(`There is no active reassignment of partition ${name}, but replica set is ${is} rather than ${wanted}.`);
  }
  const moves = directoryMoves(plan);
  const found = await findDirectories(client, moves);
  say(moves.map((move, index) => moveState(move, found[index]!)).join('\n'));
  // Other moves may need the throttles too.
  const isDone = ongoing.size === 0 && found.every(({ current, future }) => current !== null && future === null);
  if (isDone && !preservesThrottles) await clearThrottles(client, plan, say);
}

function moveState(move: DirectoryMove, { current, future }: FoundDirectories): string {
  const { broker, directory } = move;
  const partition = `Partition ${partitionName(move)}`;
  if (current === null) {
    return `${partition} is not found in any live log dir on broker ${broker}. There is likely an offline log directory on the broker.`;
  }
  if (future === directory) return `Reassignment of replica ${replicaName(move)} is still in progress.`;
  if (future !== null)
    return `${partition} on broker ${broker} is being moved to log dir ${future} instead of ${directory}.`;
  if (current === directory) return `Reassignment of replica ${replicaName(move)} completed successfully.`;
  return `${partition} on broker ${broker} is not being moved from log dir ${current} to ${directory}.`;
}

/** Throws CommandError or KafkaError. */
export async function cancel(
  client: Client,
  plan: readonly PartitionAssignment[],
  { preservesThrottles, timeoutMs }: { readonly preservesThrottles: boolean; readonly timeoutMs: number },
  write: (text: string) => void,
): Promise<void> {
  const say: PrintLine = (line) => write(`${line}\n`);
  const ongoing = await listReassignments(client);
  const moving = plan.filter((each) => ongoing.has(partitionName(each)));
  if (moving.length === 0) say('None of the specified partition reassignments are active.');
  else {
    const refused = await alterReassignments(
      client,
      moving.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
      true,
    );
    const s = moving.length === 1 ? '' : 's';
    if (refused.length > 0) {
      const lines = refused.map((each) => `${partitionName(each)}: ${each.text}`);
      throw new PlainError(`Error cancelling partition reassignment${s} for:\n${lines.join('\n')}`);
    }
    say(`Successfully cancelled partition reassignment${s} for: ${moving.map(partitionName).join(',')}`);
  }
  const moves = directoryMoves(plan);
  const found = await findDirectories(client, moves);
  /** Moving a replica to its current directory cancels the move. */
  const back = moves.flatMap((move, index) => {
    const { current, future } = found[index]!;
    return current === null || future === null ? [] : { ...move, directory: current };
  });
  // Apache Kafka's command prints no newline here.
  if (back.length === 0) write('None of the specified partition moves are active.');
  await beginMoves(client, back, timeoutMs, say);
  if (!preservesThrottles) await clearThrottles(client, plan, say);
}
