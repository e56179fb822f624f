/** Reassignments that an operator has chosen, with the throttle and the health checks of a planned run. */
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { CommandError } from '../common/command-error.ts';
import { sizeText } from '../common/text/size-text.ts';
import { addingBrokers, isSameOrder, type PlannedReassignment, type WeighedCluster } from './model.ts';
import type { RunSettings } from './once.ts';
import type { ReassignableCluster } from './reassignable-cluster.ts';
import { ReassignmentExecutor } from './reassignment-executor.ts';

export interface RequestedReplicas extends TopicPartition {
  readonly replicas: readonly number[];
  /** The replicas that the operator saw. If they have changed since, nothing is reassigned. */
  readonly from?: readonly number[] | undefined;
}

/** Leaves out partitions that have these replicas already. Throws CommandError for a request that would do harm. */
export function requestedMoves(cluster: WeighedCluster, requests: readonly RequestedReplicas[]): PlannedReassignment[] {
  const partitions = new Map(cluster.partitions.map((each) => [partitionName(each), each]));
  const roomBytes = new Map(cluster.brokers.map((each) => [each.id, each.roomBytes]));
  const seen = new Set<string>();
  return requests.flatMap(({ replicas: to, from, ...place }) => {
    const name = partitionName(place);
    const refusal = (reason: string) => new CommandError(`${name} cannot be reassigned: ${reason}.`);
    const of = partitions.get(name);
    if (of === undefined) throw refusal('there is no such partition, or you are not authorized to describe it');
    if (seen.has(name)) throw refusal('it is listed twice');
    seen.add(name);
    if (from !== undefined && !isSameOrder(from, of.replicas))
      throw refusal(`its replicas have changed to ${of.replicas.join(', ')} meanwhile`);
    if (isSameOrder(to, of.replicas)) return [];
    if (new Set(to).size < to.length) throw refusal('a broker is listed twice');
    if (of.leader < 0) throw refusal('it has no leader');
    if (to.length < Math.min(of.minInSync, of.replicas.length))
      throw refusal(`it would have fewer replicas than its min.insync.replicas of ${of.minInSync}`);
    const move: PlannedReassignment = { of, to, causes: [{ kind: 'requested' }] };
    // The minimum is capped at the number of replicas, and that includes those which are still catching up.
    if (of.replicas.length < of.minInSync && addingBrokers(move).length > 0) {
      const command = `millrace config topic ${of.topic} --set min.insync.replicas=${of.replicas.length}`;
      throw refusal(
        `its min.insync.replicas of ${of.minInSync} would stop writes with acks=all until a new replica has caught up. Run \`${command}\` first, and undo that once the new replicas are in sync`,
      );
    }
    for (const id of addingBrokers(move)) {
      const broker = cluster.brokers.find((each) => each.id === id);
      if (broker === undefined) throw refusal(`the cluster has no broker ${id}`);
      if (!broker.isUp || broker.isCordoned) throw refusal(`broker ${id} is ${broker.isUp ? 'cordoned' : 'down'}`);
      roomBytes.set(id, roomBytes.get(id)! - of.sizeBytes);
      if (roomBytes.get(id)! < 0) throw refusal(`broker ${id} has no room for ${sizeText(of.sizeBytes)} more`);
    }
    return move;
  });
}

/** The caller holds the lease. Throws CommandError. */
export async function reassignAsRequested(
  cluster: ReassignableCluster,
  requests: readonly RequestedReplicas[],
  settings: RunSettings,
): Promise<void> {
  const executor = new ReassignmentExecutor(cluster, settings);
  await executor.finishEarlierRun(0);
  const moves = requestedMoves(await cluster.weigh(settings.sampleMs), requests);
  if (moves.length === 0) settings.say('Nothing to move.');
  await executor.execute(moves);
}
