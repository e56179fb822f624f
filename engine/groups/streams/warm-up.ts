/**
 * A task with large state does not move immediately. It stays active on its current owner while the next owner restores
 * the state as a warm-up task, so members reach their targets in stages. Each stage has its own epoch and is derived
 * from the records and the members' reports, so a new coordinator can recompute it.
 */
import { restartingEpoch } from '../consumer/member.ts';
import type { TargetEpoch } from '../target-epoch.ts';
import { streamsLimits } from './limits.ts';
import type { StreamsMember } from './member.ts';
import type { StreamsSettings } from './settings.ts';
import type { StreamsGroup } from './streams-group.ts';
import type { StreamsTask, TaskRole, Tasks } from './tasks.ts';

/** What a stage depends on besides the group. */
export interface StageContext {
  readonly settings: Pick<StreamsSettings, 'warmupReplicas' | 'acceptableRecoveryLag' | 'taskOffsetIntervalMs'>;
  /** Whether restoring the task's state from scratch would take long. */
  isLarge(task: StreamsTask): boolean;
  /** Monotonic. */
  readonly nowMs: number;
}

interface Progress {
  readonly processId: string;
  /** Null until it is reported. */
  minLag: bigint | null;
  /** When the lag last shrank. */
  atMs: number;
  /** The warm-up task's last reported offset, and when it first reported it. */
  place: { readonly offset: bigint; readonly sinceMs: number } | null;
}

interface Move {
  readonly task: StreamsTask;
  readonly from: StreamsMember;
  readonly to: StreamsMember;
}

/** Clients report this for an offset that they do not know. */
const unknownOffset = 2n ** 63n - 1n;

/**
 * One stage on the way to a target assignment. It overrides the target for tasks that are still warming up. Such a task
 * stays active on its old owner until the new owner has caught up, has nothing more to restore, or has made no progress
 * for too long; then the next stage begins. At most `warmupReplicas` tasks warm up at a time.
 */
export class Stage {
  readonly targetEpoch: TargetEpoch;
  private readonly group: StreamsGroup;
  private readonly warmupReplicas: number;
  /** The assignments of the members whose assignment in this stage differs from their target. */
  private readonly tasks = new Map<string, Map<StreamsTask, TaskRole>>();
  /** Warm-up tasks in progress, including those that took too long. */
  private readonly progress = new Map<StreamsTask, Progress>();

  constructor(group: StreamsGroup, facts: StageContext, last: Stage | null) {
    this.group = group;
    this.targetEpoch = group.targetEpoch;
    this.warmupReplicas = facts.settings.warmupReplicas;
    if (this.warmupReplicas === 0) return;
    const processes = Map.groupBy(group.members.values(), ({ processId }) => processId);
    const waiting = movesOf(group).filter(({ task, to }) => {
      const known = last?.progress.get(task);
      if (known?.processId === to.processId) this.progress.set(task, known);
      const isWarm = processes.get(to.processId)!.some((thread) => this.isWarm(thread, task, facts));
      return !isWarm && !this.isOverdue(task, facts) && !this.hasStoppedAdvancing(task, facts) && facts.isLarge(task);
    });
    // Warm-up tasks that are already running keep their slots.
    const hasBegun = ({ task, to }: Move): number => Number(group.isOnProcess(task, 'warmup', to.processId));
    for (const [place, { task, from, to }] of waiting.sort((one, other) => hasBegun(other) - hasBegun(one)).entries()) {
      for (const { id } of processes.get(from.processId)!) if (group.targetOf(id).has(task)) this.edit(id).delete(task);
      this.edit(from.id).set(task, 'active');
      this.edit(to.id).delete(task);
      if (place < this.warmupReplicas) {
        this.edit(to.id).set(task, 'warmup');
        if (!this.progress.has(task))
          this.progress.set(task, { processId: to.processId, minLag: null, atMs: facts.nowMs, place: null });
      } else {
        this.progress.delete(task);
        if (to.assigned.get(task) === 'standby') this.edit(to.id).set(task, 'standby');
      }
    }
  }

  tasksOf(memberId: string): Tasks {
    return this.tasks.get(memberId) ?? this.group.targetOf(memberId);
  }

  /** Another process replaces a static member. */
  rename(before: string, memberId: string): void {
    const tasks = this.tasks.get(before);
    this.tasks.delete(before);
    if (tasks !== undefined) this.tasks.set(memberId, tasks);
  }

  /** Why the next stage is due, after what this member has just reported; null if it is not. */
  endReason(member: StreamsMember, facts: StageContext): string | null {
    if (this.tasks.size > 0 && this.warmupReplicas !== facts.settings.warmupReplicas)
      return 'its number of warm-up tasks has changed';
    for (const [task, role] of this.tasks.get(member.id) ?? []) {
      const progress = this.progress.get(task);
      if (role !== 'warmup' || progress === undefined) continue;
      if (this.isWarm(member, task, facts)) return `task ${task} has warmed up`;
      const lag = this.lagOf(member, task);
      if (lag !== null && (progress.minLag === null || lag < progress.minLag)) {
        progress.minLag = lag;
        progress.atMs = facts.nowMs;
      }
      const offset = this.group.reportOf(member.id).offsets.get(task) ?? unknownOffset;
      if (offset !== progress.place?.offset)
        progress.place = offset === unknownOffset ? null : { offset, sinceMs: facts.nowMs };
      if (this.hasStoppedAdvancing(task, facts)) return `task ${task} has nothing more to restore`;
      if (this.isOverdue(task, facts) || !this.group.reportOf(member.id).canWarmUp)
        return `task ${task} is not warming up`;
    }
    return null;
  }

  private edit(memberId: string): Map<StreamsTask, TaskRole> {
    if (!this.tasks.has(memberId)) this.tasks.set(memberId, new Map(this.group.targetOf(memberId)));
    return this.tasks.get(memberId)!;
  }

  /** Null if the member has no copy of the task, or does not know its lag. */
  private lagOf({ id, assigned }: StreamsMember, task: StreamsTask): bigint | null {
    const { offsets, endOffsets } = this.group.reportOf(id);
    const [offset = unknownOffset, end = unknownOffset] = [offsets.get(task), endOffsets.get(task)];
    return !assigned.has(task) || offset === unknownOffset || end === unknownOffset ? null : end - offset;
  }

  private isWarm(member: StreamsMember, task: StreamsTask, { settings }: StageContext): boolean {
    const lag = this.lagOf(member, task);
    return lag !== null && lag <= settings.acceptableRecoveryLag;
  }

  /**
   * Whether a warm-up task without a known lag has stopped advancing. Kafka Streams learns the end offset of a
   * changelog only when it fetches records, so a task whose local state was already complete never reports a lag while
   * the changelog is idle. A task that is still restoring reports a different offset each time.
   */
  private hasStoppedAdvancing(task: StreamsTask, { settings, nowMs }: StageContext): boolean {
    const { minLag, place } = this.progress.get(task) ?? {};
    return minLag === null && nowMs - (place?.sinceMs ?? nowMs) >= 2 * settings.taskOffsetIntervalMs;
  }

  private isOverdue(task: StreamsTask, { settings, nowMs }: StageContext): boolean {
    const timeoutMs = Math.max(streamsLimits.warmUpTimeoutMs, 3 * settings.taskOffsetIntervalMs);
    return nowMs - (this.progress.get(task)?.atMs ?? nowMs) >= timeoutMs;
  }
}

/** Tasks that run on one process and have their target on another, which could restore the state first. */
function movesOf(group: StreamsGroup): Move[] {
  const owners = new Map<StreamsTask, StreamsMember>();
  for (const member of group.members.values()) {
    if (member.epoch === restartingEpoch) continue;
    for (const [task, role] of member.assigned) if (role === 'active') owners.set(task, member);
  }
  const moves: Move[] = [];
  for (const to of group.members.values()) {
    for (const [task, role] of group.reportOf(to.id).canWarmUp ? group.targetOf(to.id) : []) {
      const from = role === 'active' ? owners.get(task) : undefined;
      if (from !== undefined && from.processId !== to.processId) moves.push({ task, from, to });
    }
  }
  return moves;
}
