import type { GroupUsage } from '../classic-group.ts';
import { Counts } from '../consumer/counts.ts';
import { RecordedGroup } from '../recorded-group.ts';
import type { TargetEpoch } from '../target-epoch.ts';
import { streamsLimits } from './limits.ts';
import { isReconciled, newMember, noAssignment, type StreamsMember } from './member.ts';
import type { TaskOwners } from './reconcile.ts';
import type { GroupEpoch, StreamsRecord } from './records.ts';
import { noTasks, type StreamsTask, type TaskRole, type Tasks } from './tasks.ts';
import { inputsOf, type Topology, topologyBytes } from './topology.ts';

type StreamsGroupState = 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable';

/** A member's last reported task offsets, as sums of changelog offsets. They are not persisted. */
export interface OffsetReport {
  readonly offsets: ReadonlyMap<StreamsTask, bigint>;
  readonly endOffsets: ReadonlyMap<StreamsTask, bigint>;
  /** Clients before Kafka 4.4 do not report the progress of warm-up tasks. */
  readonly canWarmUp: boolean;
}

const noReport: OffsetReport = { offsets: new Map(), endOffsets: new Map(), canWarmUp: true };

const firstEpoch: GroupEpoch = {
  epoch: 1,
  metadataHash: 0n,
  validatedTopologyEpoch: -1,
  configs: new Map(),
  storedDescriptionTopologyEpoch: -1,
  failedDescriptionTopologyEpoch: -1,
};
const firstTargets: TargetEpoch = { epoch: 1, atMs: 0 };

/**
 * The recorded state of a streams group (KIP-1071). Its state is derived from its records:
 * - Empty: it has no members.
 * - NotReady: topics of its topology are missing, or have the wrong number of partitions.
 * - Assigning: the group epoch is ahead of the target assignment.
 * - Reconciling: some members have not reached their target assignment (see `memberState`).
 * - Stable: all have.
 *
 * Invariants, asserted when a change is decided and not when it is replayed:
 * - A task is active on one member at most, counting tasks that are still being revoked.
 * - The assignor gives a process each task in one role at most.
 * - The epoch of a new target assignment is higher than that of the previous one.
 */
export class StreamsGroup extends RecordedGroup implements TaskOwners {
  head = firstEpoch;
  targetEpoch = firstTargets;
  /** Null only until the first records are applied. */
  topology: Topology | null = null;
  /** The subtopology that reads each topic. */
  readers: ReadonlyMap<string, string> = new Map();
  readonly members = new Map<string, StreamsMember>();
  private readonly targets = new Map<string, Tasks>();
  private readonly reports = new Map<string, OffsetReport>();
  private readonly instances = new Map<string, string>();
  /** A count and not a set, because in a compacted log the record of the next owner of a task may come first. */
  private readonly activeTasks = new Counts();
  /** Role and name of the tasks on each process. */
  private readonly processes = new Map<string, Counts>();
  private reconciled = 0;

  constructor(id: string, usage: GroupUsage) {
    super(id, usage, usage.streams);
    this.countState();
  }

  get state(): StreamsGroupState {
    if (this.members.size === 0) return 'Empty';
    if (this.topology?.epoch !== this.head.validatedTopologyEpoch) return 'NotReady';
    if (this.needsTargets) return 'Assigning';
    return this.reconciled === this.members.size ? 'Stable' : 'Reconciling';
  }

  get needsTargets(): boolean {
    return this.head.epoch > this.targetEpoch.epoch;
  }

  memberOfInstance(instanceId: string): StreamsMember | undefined {
    return this.members.get(this.instances.get(instanceId) ?? '');
  }

  hasTarget(memberId: string): boolean {
    return this.targets.has(memberId);
  }

  targetOf(memberId: string): Tasks {
    return this.targets.get(memberId) ?? noTasks;
  }

  reportOf(memberId: string): OffsetReport {
    return this.reports.get(memberId) ?? noReport;
  }

  isActive(task: StreamsTask): boolean {
    return this.activeTasks.of(task) > 0;
  }

  isOnProcess(task: StreamsTask, role: TaskRole, processId: string): boolean {
    return (this.processes.get(processId)?.of(`${role} ${task}`) ?? 0) > 0;
  }

  isSubscribedTo(topic: string): boolean {
    return this.members.size > 0 && this.readers.has(topic);
  }

  apply(record: StreamsRecord): void {
    const { of } = record;
    const known = this.members.get(of);
    switch (record.part) {
      case 'groupEpoch':
        this.setHead(record.value ?? firstEpoch);
        break;
      case 'topology':
        this.setTopology(record.value);
        break;
      case 'targetEpoch':
        this.setTargetEpoch(record.value ?? firstTargets);
        break;
      case 'target':
        this.setTarget(of, record.value ?? undefined);
        break;
      case 'member':
        if (record.value === null) this.setReport(of, undefined);
        this.setMember(of, record.value === null ? undefined : { ...(known ?? newMember(of)), ...record.value });
        break;
      case 'current':
        // The tombstone of the assignment is followed by that of the member metadata, which removes the member.
        if (record.value !== null || known !== undefined)
          this.setMember(of, { ...(known ?? newMember(of)), ...(record.value ?? noAssignment) });
    }
    this.countState();
  }

  setReport(id: string, report: OffsetReport | undefined): void {
    this.putSized(this.reports, id, report, reportBytes);
  }

  private setHead(head: GroupEpoch): void {
    const before = this.head;
    this.head = head;
    this.journal?.push(() => this.setHead(before));
  }

  private setTopology(topology: Topology | null): void {
    const before = this.topology;
    this.topology = topology;
    const parts = topology?.subtopologies ?? [];
    this.readers = new Map(parts.flatMap((part) => inputsOf(part).map((topic) => [topic, part.subtopologyId])));
    this.grow((topology === null ? 0 : topologyBytes(topology)) - (before === null ? 0 : topologyBytes(before)));
    this.journal?.push(() => this.setTopology(before));
  }

  private setTargetEpoch(targetEpoch: TargetEpoch): void {
    const before = this.targetEpoch;
    this.targetEpoch = targetEpoch;
    this.reconciled = 0;
    for (const member of this.members.values()) if (isReconciled(member, targetEpoch.epoch)) this.reconciled += 1;
    this.journal?.push(() => this.setTargetEpoch(before));
  }

  private setTarget(id: string, target: Tasks | undefined): void {
    this.putSized(this.targets, id, target, (tasks) => streamsLimits.taskBytes * (tasks?.size ?? 0));
  }

  private setMember(id: string, member: StreamsMember | undefined): void {
    const before = this.members.get(id);
    if (before !== undefined) this.countMember(before, -1);
    if (member === undefined) this.members.delete(id);
    else {
      this.members.set(id, member);
      this.countMember(member, 1);
    }
    this.journal?.push(() => this.setMember(id, before));
  }

  private countMember(member: StreamsMember, by: 1 | -1): void {
    const { id, instanceId, processId, assigned, revoking } = member;
    if (instanceId !== null && by === 1) this.instances.set(instanceId, id);
    else if (instanceId !== null && this.instances.get(instanceId) === id) this.instances.delete(instanceId);
    if (isReconciled(member, this.targetEpoch.epoch)) this.reconciled += by;
    const holdings = this.processes.get(processId) ?? new Counts();
    for (const [task, role] of [...assigned, ...revoking]) {
      if (role === 'active') this.activeTasks.add([task], by);
      holdings.add([`${role} ${task}`], by);
    }
    if (holdings.size === 0) this.processes.delete(processId);
    else this.processes.set(processId, holdings);
    this.grow(by * memberBytes(member));
  }
}

function memberBytes(member: StreamsMember): number {
  const { id, instanceId, rackId, clientId, processId, endpoint, tags, assigned, revoking } = member;
  let bytes = streamsLimits.objectBytes + 3 * streamsLimits.taskBytes * (assigned.size + revoking.size);
  for (const text of [id, instanceId, rackId, clientId, processId, endpoint?.host]) bytes += text?.length ?? 0;
  for (const [key, value] of tags) bytes += streamsLimits.taskBytes + key.length + value.length;
  return bytes;
}

export function reportBytes(report: OffsetReport | undefined): number {
  let bytes = 0;
  for (const offsets of report === undefined ? [] : [report.offsets, report.endOffsets])
    for (const task of offsets.keys()) bytes += streamsLimits.taskBytes + task.length;
  return bytes;
}
