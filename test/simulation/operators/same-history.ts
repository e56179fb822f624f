/** Whatever an operator has done, nodes that count as being in sync must have the same records. */
import {
  batchBaseOffset,
  batchCrc,
  batchNextOffset,
  batchPartitionLeaderEpoch,
} from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { scanSegments } from '../losses/stored-records.ts';

/** The records of a node's log, each with its offset. */
type RecordsOf = (node: SimulatedNode) => Iterable<readonly [string, number]>;

function checkSame(name: string, nodes: readonly SimulatedNode[], recordsOf: RecordsOf): void {
  const seen = new Map<number, { readonly id: number; readonly record: string }>();
  for (const node of nodes) {
    for (const [record, offset] of recordsOf(node)) {
      const other = seen.get(offset) ?? { id: node.id, record };
      seen.set(offset, other);
      if (other.record === record) continue;
      const detail = `${name}: node ${other.id} has ${other.record}, and node ${node.id} has ${record}`;
      throw new InvariantViolated('replicas in sync have the same records', detail);
    }
  }
}

function metadataFiles({ disk }: SimulatedNode, suffix: string): [string, Uint8Array][] {
  return Object.entries(disk.contents()).filter(
    ([path]) => path.startsWith(`${metadataLogDirectory}/0`) && path.endsWith(suffix),
  );
}

const metadataBatches = (node: SimulatedNode) =>
  metadataFiles(node, '.log').flatMap(([, bytes]) => splitBatches(bytes));

function snapshotEnd(node: SimulatedNode): number {
  return Math.max(0, ...metadataFiles(node, '.checkpoint').map(([path]) => Number.parseInt(path.split('/')[1], 10)));
}

function snapshotEpoch(node: SimulatedNode): number {
  return Math.max(
    0,
    ...metadataFiles(node, '.checkpoint').map(([path]) => Number.parseInt(path.split('-').at(-1)!, 10)),
  );
}

function endOf(node: SimulatedNode) {
  const batches = metadataBatches(node);
  return {
    offset: Math.max(snapshotEnd(node), ...batches.map((batch) => batchNextOffset(batch, 0))),
    epoch: Math.max(snapshotEpoch(node), ...batches.map((batch) => batchPartitionLeaderEpoch(batch, 0))),
  };
}

/**
 * Whether the node lacks records that another one has in a snapshot, and so can never give up. A log of the same length
 * lacks some too if it ends in an earlier epoch.
 */
export function lacksSnapshot(node: SimulatedNode, nodes: readonly SimulatedNode[]): boolean {
  const { offset: endOffset, epoch } = endOf(node);
  return nodes.some((other) => snapshotEnd(other) > endOffset || snapshotEpoch(other) > epoch);
}

/** Whether a majority of the voters has a batch beyond the end of this node's log, or in a later epoch. */
export function lacksCommitted(node: SimulatedNode, voters: readonly SimulatedNode[]): boolean {
  const own = endOf(node);
  const ahead = voters.map(endOf).filter(({ offset, epoch }) => epoch > own.epoch || offset > own.offset);
  return ahead.length > voters.length / 2;
}

export function checkSameMetadata(nodes: readonly SimulatedNode[]): void {
  checkSame(metadataLogDirectory, nodes, (node) =>
    metadataBatches(node).map(
      (batch) => [`CRC ${batchCrc(batch, 0)} at ${batchBaseOffset(batch, 0)}`, batchBaseOffset(batch, 0)] as const,
    ),
  );
}

export function checkSameRecords(brokers: readonly SimulatedNode[], topic: string, index: number): void {
  const name = `${topic}-${index}`;
  checkSame(name, brokers, ({ disk, data }) => {
    const startOffset = data!.columns.runtime.logStartOffset(data!.rowOf(topic, index));
    return [...scanSegments(disk.contents(name)).records].filter(([, offset]) => offset >= startOffset);
  });
}
