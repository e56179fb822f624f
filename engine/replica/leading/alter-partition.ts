import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ReplicaHost, ReplicationHost } from '../common/host.ts';
import type { AlterPartitionResult, IsrChange } from '../common/isr-change.ts';
import type { Leadership } from './leadership.ts';

/** The part of a partition that ISR changes need. */
export interface IsrPartition {
  readonly name: string;
  readonly identity: Pick<IsrChange, 'topicId' | 'partition'> & { readonly row: PartitionRow };
  readonly leadership: Leadership | null;
  readonly isOnline: boolean;
}

/**
 * Sends the proposed ISR shrink or expansion to the controller (AlterPartition). Calls `changed` when the ISR has
 * changed, or the proposal was withdrawn.
 */
export function submitAlterPartition(partition: IsrPartition, host: ReplicaHost, changed: () => void): void {
  const { leadership } = partition;
  if (leadership === null) return;
  const { topicId, partition: index, row } = partition.identity;
  // The row of an offline partition may belong to another object by now.
  const isCurrent = (): boolean => partition.leadership === leadership && partition.isOnline;
  host.replication.alterPartition(
    () => {
      const change = isCurrent() ? leadership.proposal() : null;
      if (change === null) return null;
      const { leaderEpoch, partitionEpoch, isr } = change;
      const follower = leadership.proposedFollower;
      if (follower !== null) host.replication.expansions.set(row, { partitionEpoch, follower });
      return { leaderEpoch, partitionEpoch, isr, topicId, partition: index };
    },
    (asked, result) => {
      if (isCurrent()) onResponse(partition, leadership, host, asked, result, changed);
    },
    leadership.proposedFollower !== null,
  );
}

function onResponse(
  { name, identity }: IsrPartition,
  leadership: Leadership,
  { replication }: ReplicaHost,
  asked: IsrChange,
  result: AlterPartitionResult,
  changed: () => void,
): void {
  const before = leadership.isr;
  if (result.errorCode === 0) {
    if (!leadership.altered(asked, result)) return;
    if (result.isr.length !== before.length) reportChange(name, replication, before, result.isr);
    changed();
    return;
  }
  replication.countIsrChange('failedUpdates');
  replication.lines.info(name, { errorCode: result.errorCode }, 'the ISR could not be changed');
  // Only these two errors guarantee that the ISR is unchanged. After any other, the next metadata image decides.
  const isVoid =
    result.errorCode === errorCode.INELIGIBLE_REPLICA || result.errorCode === errorCode.OPERATION_NOT_ATTEMPTED;
  if (!isVoid) return;
  // The high watermark may now pass the follower, so no successor must send this request again.
  if (leadership.isCurrentProposal(asked) && leadership.proposedFollower !== null)
    replication.expansions.set(identity.row, { partitionEpoch: asked.partitionEpoch, follower: null });
  leadership.withdraw(asked);
  changed();
}

function reportChange(
  name: string,
  replication: ReplicationHost,
  before: readonly NodeId[],
  after: readonly NodeId[],
): void {
  const hasGrown = after.length > before.length;
  replication.countIsrChange(hasGrown ? 'expands' : 'shrinks');
  // Partitions whose ISRs differ only in their order share a line.
  const [from, to] = [before, after].map((isr) => isr.toSorted((a, b) => a - b));
  ((hasGrown && replication.expansionLines) || replication.lines).info(name, { from, to }, 'the ISR has changed');
}
