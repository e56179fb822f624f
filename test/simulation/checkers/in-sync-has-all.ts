import { unknownSize } from '#engine/metadata/columns/partition-runtime.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { dataTopic } from '../workload/records.ts';
import { InvariantViolated } from './checker.ts';

/**
 * Checks that every follower in the latest ISR, awake or asleep, has the acks=all records up to `endOffset`. A process
 * that has not registered yet is exempt, because the ISR refers to its predecessor.
 */
export function checkInSync(cluster: Cluster, index: number, endOffset: number): void {
  const state = cluster.world.partitions.newest(index);
  if (state === undefined || state.leader < 0) return;
  for (const id of state.isr) {
    const { data, broker } = cluster.node(id);
    if (id === state.leader || data === null || (broker?.registration.epoch ?? -1) < 0) continue;
    if (cluster.world.damage?.wasDamaged(id, `${dataTopic}-${index}`) === true) continue;
    const row = data.rowOf(dataTopic, index);
    if (row >= 0 && data.columns.runtime.sizeBytes(row) === unknownSize) continue;
    const end = row < 0 ? 0 : data.columns.runtime.logEndOffset(row);
    if (end >= endOffset) continue;
    const detail = `${index} on node ${id} ends at ${end}, and ${endOffset} was acknowledged`;
    throw new InvariantViolated('replicas in sync have what is acknowledged', detail);
  }
}
