import { RecordedGroup } from '../recorded-group.ts';
import type { AssignedPartitions } from './assign/types.ts';
import { Counts } from './counts.ts';
import { type ConsumerMember, isReconciled, newMember } from './member.ts';
import type { OwnedPartitions } from './partition-sets.ts';
import type { ConsumerGroupRecord, ResolvedPattern } from './records.ts';

/**
 * - Empty: no members.
 * - Assigning: the group epoch is ahead of the target assignment's epoch.
 * - Reconciling: some members have not reached their target assignment.
 * - Stable: all members have reached their target assignment.
 */
export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable';

/** Totals for all of a coordinator partition's groups, which the groups keep up to date. */
export interface ConsumerUsage {
  /** The memory that members and their assignments take. */
  bytes: number;
  readonly consumers: Record<ConsumerGroupState, number>;
}

/** A new group has an epoch and a target, without partitions, before its first assignment. */
const firstEpoch = 1;
/** Approximate memory of a member, a target or a topic's map, and of one partition in them. */
const objectBytes = 400;
const partitionBytes = 32;

/** The recorded state of a group of the consumer protocol (KIP-848). */
export class ConsumerGroup extends RecordedGroup {
  epoch = firstEpoch;
  metadataHash = 0n;
  /** The epoch of the target assignment. */
  assignmentEpoch = firstEpoch;
  /** The wall-clock time of the last target assignment, or 0 if the next may be computed immediately. */
  assignedAtMs = 0;
  /** Whether the log still has a topic metadata record from a Kafka release before 4.1. */
  hasLegacyTopicRecord = false;
  readonly members = new Map<string, ConsumerMember>();
  readonly targets = new Map<string, AssignedPartitions>();
  readonly patterns = new Map<string, ResolvedPattern>();
  /** Members by instance id. */
  readonly instances = new Map<string, string>();
  /** Topics that members name, or that match their regular expressions. */
  readonly topics = new Counts();
  /** Regular expressions of members. */
  readonly patternUses = new Counts();
  /** Protocols that members of the classic protocol support. */
  readonly classicProtocols = new Counts();
  private readonly assignors = new Counts();
  private readonly owners = new Map<string, Map<number, string>>();
  private reconciled = 0;
  private classic = 0;

  constructor(id: string, usage: ConsumerUsage) {
    super(id, usage, usage.consumers);
    this.countState();
  }

  get state(): ConsumerGroupState {
    if (this.members.size === 0) return 'Empty';
    if (this.epoch > this.assignmentEpoch) return 'Assigning';
    return this.reconciled === this.members.size ? 'Stable' : 'Reconciling';
  }

  /** How many members use the classic protocol. */
  get classicCount(): number {
    return this.classic;
  }

  /** The assignor that most members ask for. */
  get assignor(): string | undefined {
    return this.assignors.max();
  }

  memberOfInstance(instanceId: string): ConsumerMember | undefined {
    const id = this.instances.get(instanceId);
    return id === undefined ? undefined : this.members.get(id);
  }

  isOwned(topicId: string, partition: number): boolean {
    return this.owners.get(topicId)?.has(partition) === true;
  }

  isSubscribedTo(topic: string): boolean {
    return this.topics.of(topic) > 0;
  }

  protected override release(): void {
    for (const id of [...this.members.keys()]) this.setMember(id, undefined);
    for (const id of [...this.targets.keys()]) this.setTarget(id, undefined);
  }

  apply(record: ConsumerGroupRecord): void {
    const { of, value } = record;
    switch (record.kind) {
      case 'groupEpoch':
        this.setEpoch(record.value?.epoch ?? firstEpoch, record.value?.metadataHash ?? 0n);
        break;
      case 'targetEpoch':
        this.setTargetEpoch(record.value?.epoch ?? firstEpoch, record.value?.atMs ?? 0);
        break;
      case 'oldTopics':
        this.setLegacyTopicRecord(value !== null);
        break;
      case 'member':
        if (record.value === null) this.setMember(of, undefined);
        else this.setMember(of, { ...(this.members.get(of) ?? newMember(of)), ...record.value });
        break;
      case 'current': {
        const known = this.members.get(of);
        // The tombstone of the member's metadata follows, and removes it.
        if (record.value !== null) this.setMember(of, { ...(known ?? newMember(of)), ...record.value });
        else if (known !== undefined) this.setMember(of, { ...newMember(of), ...metadataOf(known) });
        break;
      }
      case 'target':
        this.setTarget(of, record.value ?? undefined);
        break;
      case 'pattern':
        this.setPattern(of, record.value ?? undefined);
    }
    this.countState();
  }

  private setEpoch(epoch: number, metadataHash: bigint): void {
    const before = [this.epoch, this.metadataHash] as const;
    this.epoch = epoch;
    this.metadataHash = metadataHash;
    this.journal?.push(() => this.setEpoch(...before));
  }

  private setTargetEpoch(epoch: number, atMs: number): void {
    const before = [this.assignmentEpoch, this.assignedAtMs] as const;
    this.assignmentEpoch = epoch;
    this.assignedAtMs = atMs;
    this.reconciled = 0;
    for (const member of this.members.values()) if (isReconciled(member, epoch)) this.reconciled += 1;
    this.journal?.push(() => this.setTargetEpoch(...before));
  }

  private setLegacyTopicRecord(hasLegacyTopicRecord: boolean): void {
    const before = this.hasLegacyTopicRecord;
    this.hasLegacyTopicRecord = hasLegacyTopicRecord;
    this.journal?.push(() => this.setLegacyTopicRecord(before));
  }

  private setMember(id: string, member: ConsumerMember | undefined): void {
    const before = this.members.get(id);
    if (before !== undefined) this.countMember(before, -1);
    if (member === undefined) this.members.delete(id);
    else {
      this.members.set(id, member);
      this.countMember(member, 1);
    }
    this.journal?.push(() => this.setMember(id, before));
  }

  private setTarget(id: string, target: AssignedPartitions | undefined): void {
    this.putSized(this.targets, id, target, targetBytes);
  }

  private setPattern(text: string, pattern: ResolvedPattern | undefined): void {
    const before = this.patterns.get(text);
    if (before !== undefined) this.topics.add(before.topics, -1);
    if (pattern === undefined) this.patterns.delete(text);
    else {
      this.patterns.set(text, pattern);
      this.topics.add(pattern.topics, 1);
    }
    this.journal?.push(() => this.setPattern(text, before));
  }

  private countMember(member: ConsumerMember, by: 1 | -1): void {
    const { id, instanceId, topics, pattern, assignor, classic, assigned, revoking } = member;
    if (instanceId !== null && by === 1) this.instances.set(instanceId, id);
    else if (instanceId !== null && this.instances.get(instanceId) === id) this.instances.delete(instanceId);
    this.topics.add(topics, by);
    if (pattern !== null && pattern !== '') this.patternUses.add([pattern], by);
    if (assignor !== null) this.assignors.add([assignor], by);
    if (classic !== null) {
      this.classic += by;
      this.classicProtocols.add(new Set(classic.supportedProtocols.map(({ name }) => name)), by);
    }
    if (isReconciled(member, this.assignmentEpoch)) this.reconciled += by;
    this.updateOwners(id, assigned, by);
    this.updateOwners(id, revoking, by);
    this.grow(by * memberBytes(member));
  }

  /** In a compacted log, the record of a partition's next owner may come first. */
  private updateOwners(id: string, owned: OwnedPartitions, by: 1 | -1): void {
    for (const [topicId, partitions] of owned) {
      let owners = this.owners.get(topicId);
      if (owners === undefined) this.owners.set(topicId, (owners = new Map()));
      for (const partition of partitions.keys()) {
        if (by === 1) owners.set(partition, id);
        else if (owners.get(partition) === id) owners.delete(partition);
      }
      if (owners.size === 0) this.owners.delete(topicId);
    }
  }
}

function metadataOf(member: ConsumerMember) {
  const { instanceId, rackId, clientId, clientHost, topics, pattern, rebalanceTimeoutMs, assignor, classic } = member;
  return { instanceId, rackId, clientId, clientHost, topics, pattern, rebalanceTimeoutMs, assignor, classic };
}

export function targetBytes(target: AssignedPartitions | undefined): number {
  let bytes = target === undefined ? 0 : objectBytes;
  for (const partitions of target?.values() ?? []) bytes += objectBytes + partitionBytes * partitions.length;
  return bytes;
}

function memberBytes({ id, clientId, topics, pattern, classic, assigned, revoking }: ConsumerMember): number {
  let bytes = objectBytes + id.length + clientId.length + (pattern?.length ?? 0);
  for (const topic of topics) bytes += topic.length;
  for (const { name, metadata } of classic?.supportedProtocols ?? []) bytes += name.length + metadata.length;
  for (const owned of [assigned, revoking]) {
    for (const partitions of owned.values()) bytes += objectBytes + 2 * partitionBytes * partitions.size;
  }
  return bytes;
}
