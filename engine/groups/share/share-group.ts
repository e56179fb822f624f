import type { GroupUsage } from '../classic-group.ts';
import type { AssignedPartitions } from '../consumer/assign/types.ts';
import { targetBytes } from '../consumer/consumer-group.ts';
import { Counts } from '../consumer/counts.ts';
import { RecordedGroup } from '../recorded-group.ts';
import type { ShareAssignment, ShareMetadata, ShareRecord } from './records.ts';
import { noStatePartitions, type StatePartitions } from './state-partitions.ts';

/** The object is immutable: each change makes a new one. */
export interface ShareGroupMember extends ShareMetadata, ShareAssignment {
  readonly id: string;
}

export const noAssignment: AssignedPartitions = new Map();
const unassigned: ShareAssignment = { epoch: 0, previousEpoch: -1, assigned: noAssignment };

export function newShareMember(id: string): ShareGroupMember {
  return { id, rackId: null, clientId: '', clientHost: '', topics: [], ...unassigned };
}

/** The values of the records that are about the whole group. The object is immutable. */
export interface ShareHead {
  readonly epoch: number;
  readonly metadataHash: bigint;
  /** The epoch of the target assignment. */
  readonly assignmentEpoch: number;
  /** The wall-clock time of the last target assignment, or 0 if the next may be computed immediately. */
  readonly assignedAtMs: number;
  readonly partitions: StatePartitions;
}

/** A new group has an epoch and a target, without partitions, before its first assignment. */
const firstHead: ShareHead = {
  epoch: 1,
  metadataHash: 0n,
  assignmentEpoch: 1,
  assignedAtMs: 0,
  partitions: noStatePartitions,
};

/**
 * The recorded state of a share group (KIP-932). It is Empty without members and Stable with them; members get their
 * target assignment at once, because partitions need not be revoked first. `StatePartitions` has the states of its
 * partitions. Invariants:
 * - The epoch of the target assignment never exceeds the group epoch.
 * - Only initialized partitions are assigned.
 * - The group is deleted only while it is empty.
 */
export class ShareGroup extends RecordedGroup {
  head = firstHead;
  readonly members = new Map<string, ShareGroupMember>();
  readonly targets = new Map<string, AssignedPartitions>();
  /** The topics that members subscribe to. */
  readonly topics = new Counts();

  constructor(id: string, usage: GroupUsage) {
    super(id, usage, usage.share);
    this.countState();
  }

  get state(): 'Empty' | 'Stable' {
    return this.members.size === 0 ? 'Empty' : 'Stable';
  }

  isSubscribedTo(topic: string): boolean {
    return this.topics.of(topic) > 0;
  }

  apply(record: ShareRecord): void {
    const { of } = record;
    const known = this.members.get(of);
    switch (record.part) {
      case 'groupEpoch': {
        const { epoch, metadataHash } = record.value ?? firstHead;
        this.setHead({ ...this.head, epoch, metadataHash });
        break;
      }
      case 'targetEpoch': {
        const { epoch, atMs } = record.value ?? { epoch: firstHead.assignmentEpoch, atMs: 0 };
        this.setHead({ ...this.head, assignmentEpoch: epoch, assignedAtMs: atMs });
        break;
      }
      case 'partitions':
        this.setHead({ ...this.head, partitions: record.value ?? noStatePartitions });
        break;
      case 'member':
        this.setMember(of, record.value === null ? undefined : { ...(known ?? newShareMember(of)), ...record.value });
        break;
      case 'current':
        // The tombstone of the assignment is followed by that of the member metadata, which removes the member.
        if (record.value === null && known === undefined) break;
        this.setMember(of, { ...(known ?? newShareMember(of)), ...(record.value ?? unassigned) });
        break;
      case 'target':
        this.setTarget(of, record.value ?? undefined);
    }
    this.countState();
  }

  protected override release(): void {
    for (const id of [...this.members.keys()]) this.setMember(id, undefined);
    for (const id of [...this.targets.keys()]) this.setTarget(id, undefined);
  }

  private setHead(head: ShareHead): void {
    const before = this.head;
    this.head = head;
    this.journal?.push(() => this.setHead(before));
  }

  private setMember(id: string, member: ShareGroupMember | undefined): void {
    this.countMember(this.members.get(id), -1);
    this.put(this.members, id, member);
    this.countMember(member, 1);
  }

  private countMember(member: ShareGroupMember | undefined, by: 1 | -1): void {
    if (member === undefined) return;
    this.topics.add(member.topics, by);
    let bytes = targetBytes(member.assigned) + member.clientId.length + (member.rackId?.length ?? 0);
    for (const topic of member.topics) bytes += topic.length;
    this.grow(by * bytes);
    this.journal?.push(() => this.countMember(member, by === 1 ? -1 : 1));
  }

  private setTarget(id: string, target: AssignedPartitions | undefined): void {
    this.putSized(this.targets, id, target, targetBytes);
  }
}
