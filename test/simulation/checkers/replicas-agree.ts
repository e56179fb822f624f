import { batchBaseOffset, batchLastOffset, batchPartitionLeaderEpoch } from '#engine/protocol/records/batch-view.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { dataTopic } from '../workload/records.ts';
import { InvariantViolated } from './checker.ts';

interface Batch {
  readonly endOffset: number;
  readonly epoch: number;
  readonly sum: number;
}

/**
 * Checks that, once the cluster is idle, every replica has all acknowledged records, a byte-identical log without gaps,
 * and the same producer state.
 */
export function checkReplicas(cluster: Cluster, ends: readonly number[]): void {
  for (const [index, end] of ends.entries()) {
    const nodes = cluster.nodes.filter((node) => !mayHaveRemains(node, index));
    const logs = nodes.map(({ id, disk }) => ({ id, batches: batchesOf(disk.contents(), index) }));
    const replicas = logs.filter(({ batches }) => batches.size > 0);
    const [first, ...others] = replicas;
    if (first === undefined) continue;
    for (const { id, batches } of replicas) {
      const last = [...batches.values()].at(-1)!;
      if (last.endOffset < end) {
        const detail = `${index} on node ${id} ends at ${last.endOffset}, and ${end} was acknowledged`;
        throw new InvariantViolated('replicas have what is acknowledged', detail);
      }
    }
    for (const replica of replicas) checkContiguous(index, replica);
    for (const other of others) compare(index, first, other);
    compareProducers(cluster, index);
  }
}

/** If a shard dies while deleting a replica, the directory remains until the node's next startup sets it aside. */
function mayHaveRemains({ id, data }: SimulatedNode, index: number): boolean {
  if (data === null || data.threads.deaths === 0) return false;
  const row = data.rowOf(dataTopic, index);
  return !data.columns.partitions.hasReplica(row, id) && data.columns.runtime.logDirectory(row) < 0;
}

function checkContiguous(index: number, { id, batches }: ReplicaLog): void {
  let next = [...batches.keys()][0]!;
  for (const [offset, { endOffset }] of batches) {
    if (offset !== next)
      throw new InvariantViolated('logs have no holes', `${index} on node ${id}: ${next} to ${offset}`);
    next = endOffset;
  }
}

/** Whether the replicas of each partition have the same end offset. A timeout may still abort a transaction. */
export function haveSameEndOffsets(cluster: Cluster): boolean {
  const ends = new Map<number, number>();
  return cluster.nodes.every(({ id, data }) =>
    Array.from({ length: cluster.setup.dataPartitions }).every((_, index) => {
      const row = data?.rowOf(dataTopic, index) ?? -1;
      if (data === null || row < 0 || !data.columns.partitions.hasReplica(row, id)) return true;
      const own = data.columns.runtime.logEndOffset(row);
      if (!ends.has(index)) ends.set(index, own);
      return ends.get(index) === own;
    }),
  );
}

/** A new leader with incomplete producer state would reject a producer's next batch, or accept a duplicate. */
function compareProducers(cluster: Cluster, index: number): void {
  let first: { readonly id: number; readonly batches: string } | undefined;
  const replicas = cluster.nodes.flatMap(({ id, data }) => {
    const partitions = data?.live() ?? [];
    const partition = partitions.find(({ identity }) => identity.topic === dataTopic && identity.partition === index);
    return partition?.isOnline === true ? [{ id, log: partition.log }] : [];
  });
  // A replica that started at the log start offset has never seen the producers of deleted records.
  const start = Math.max(...replicas.map(({ log }) => log.logStartOffset));
  for (const { id, log } of replicas) {
    const entries = [...log.producers.entries()].filter(([, { lastOffset }]) => start === 0 || lastOffset >= start);
    const each = entries.map(([key, { lastSequence, lastOffset }]) => `${key}: ${lastSequence} at ${lastOffset}`);
    const batches = each.sort().join();
    first ??= { id, batches };
    if (batches === first.batches) continue;
    const detail = `${index}: node ${first.id} has ${first.batches}; node ${id} has ${batches}`;
    throw new InvariantViolated('replicas know the same producers', detail);
  }
}

type ReplicaLog = { readonly id: number; readonly batches: ReadonlyMap<number, Batch> };

function compare(index: number, a: ReplicaLog, b: ReplicaLog): void {
  for (const [offset, batch] of a.batches) {
    const other = b.batches.get(offset);
    if (other === undefined || other.sum === batch.sum) continue;
    const detail = `${index} at ${offset}: node ${a.id} has one of epoch ${batch.epoch}, node ${b.id} of ${other.epoch}`;
    throw new InvariantViolated('replicas agree', detail);
  }
}

function batchesOf(files: Readonly<Record<string, Uint8Array>>, index: number): Map<number, Batch> {
  const batches = new Map<number, Batch>();
  const directory = `${dataTopic}-${index}/`;
  const names = Object.keys(files).filter((name) => name.startsWith(directory) && name.endsWith('.log'));
  for (const name of names.sort()) {
    const bytes = files[name]!;
    const walk = new BatchWalk(bytes);
    while (walk.next()) {
      batches.set(batchBaseOffset(bytes, walk.at), {
        endOffset: batchLastOffset(bytes, walk.at) + 1,
        epoch: batchPartitionLeaderEpoch(bytes, walk.at),
        sum: checksum.crc32c(bytes.subarray(walk.at, walk.at + walk.sizeBytes)),
      });
    }
  }
  return batches;
}
