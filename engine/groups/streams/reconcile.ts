import { assert } from '../../base/assert.ts';
import { memberState, type StreamsMember } from './member.ts';
import { eachTask, noTasks, roles, type StreamsTask, type TaskLists, type TaskRole, type Tasks } from './tasks.ts';

/** The tasks that are assigned to members or pending revocation. */
export interface TaskOwners {
  isActive(task: StreamsTask): boolean;
  isOnProcess(task: StreamsTask, role: TaskRole, processId: string): boolean;
}

interface Step {
  readonly target: Tasks;
  readonly targetEpoch: number;
  /** The tasks that the member claims to have; null if its request leaves them out. */
  readonly owned: TaskLists | null;
  readonly holders: TaskOwners;
}

/**
 * Takes a member one step towards its target assignment: it first revokes tasks, and then gets those that are free.
 * Null: its state is unknown, and it must rejoin.
 */
export function reconcile(member: StreamsMember, step: Step): StreamsMember | null {
  switch (member.state) {
    case memberState.stable:
      return member.epoch === step.targetEpoch ? member : advance(member, member.epoch, step);
    case memberState.unrevoked:
      return mayHaveAny(step.owned, member.revoking) ? member : advance(member, member.epoch + 1, step);
    case memberState.unreleased:
      return advance(member, member.epoch, step);
    case memberState.unknown:
      return step.owned !== null && eachTask(step.owned).next().done ? advance(member, step.targetEpoch, step) : null;
  }
}

function mayHaveAny(owned: TaskLists | null, tasks: Tasks): boolean {
  return owned === null || eachTask(owned).some(([task, role]) => tasks.get(task) === role);
}

/**
 * A task can be active on only one member of the group. A process can have it in only one role, because it has one
 * state directory for it.
 */
function isFree(
  { assigned, processId }: StreamsMember,
  task: StreamsTask,
  wanted: TaskRole,
  holders: TaskOwners,
): boolean {
  if (wanted === 'active' && holders.isActive(task)) return false;
  // An active task turns into a standby task in place, but not into a warm-up task.
  const own = wanted === 'warmup' && assigned.get(task) === 'active' ? undefined : assigned.get(task);
  return roles.every((role) => role === own || !holders.isOnProcess(task, role, processId));
}

/** `revokingEpoch`: the member's epoch if it must give tasks up. */
function advance(member: StreamsMember, revokingEpoch: number, step: Step): StreamsMember {
  const { target, targetEpoch, owned, holders } = step;
  const gained = new Map<StreamsTask, TaskRole>();
  let isWaiting = false;
  for (const [task, role] of target) {
    if (member.assigned.get(task) === role) continue;
    if (isFree(member, task, role, holders)) gained.set(task, role);
    else isWaiting = true;
  }
  const kept = new Map<StreamsTask, TaskRole>();
  const revoking = new Map<StreamsTask, TaskRole>();
  for (const [task, role] of member.assigned) {
    const wanted = target.get(task);
    // A standby or warm-up task keeps running until the task becomes active on this member.
    if (wanted === role || wanted === 'active') kept.set(task, role);
    else {
      if (gained.has(task)) kept.set(task, wanted!);
      if (role === 'active' || !gained.has(task)) revoking.set(task, role);
    }
  }
  const next =
    revoking.size > 0 && mayHaveAny(owned, revoking)
      ? { state: memberState.unrevoked, epoch: revokingEpoch, assigned: kept, revoking }
      : {
          state: isWaiting ? memberState.unreleased : memberState.stable,
          epoch: targetEpoch,
          assigned: new Map([...kept, ...gained]),
          revoking: noTasks,
        };
  const since = new Map<StreamsTask, number>();
  for (const [task, role] of [...next.assigned, ...next.revoking]) {
    if (role === 'active') since.set(task, member.since.get(task) ?? targetEpoch);
  }
  return { ...member, ...next, previousEpoch: member.epoch, since };
}

/**
 * Checks a step before it is recorded. Only the tasks that the member gains are checked, because a replayed log may
 * briefly show a task on two members.
 */
export function assertStep(member: StreamsMember, next: StreamsMember, holders: TaskOwners): void {
  assert(next.state !== memberState.unknown, 'streams group: a member must not enter the unknown state');
  const isRevoking = next.state === memberState.unrevoked;
  assert(isRevoking === next.revoking.size > 0, 'streams group: exactly the unrevoked members have tasks to revoke');
  for (const [task, role] of next.assigned) {
    if (role !== 'active' || member.assigned.get(task) === 'active') continue;
    assert(!holders.isActive(task), 'streams group: a task must be active on one member at most');
  }
}
