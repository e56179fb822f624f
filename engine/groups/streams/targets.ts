import { assert } from '../../base/assert.ts';
import { groupLimits } from '../../base/coordinator-limits.ts';
import { mayAssign } from '../consumer/targets.ts';
import { decide } from '../decisions.ts';
import { groupOfType } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import { type StreamsSettings, settingsOf } from './settings.ts';
import { assignTasks, type TaskAssignment } from './sticky.ts';
import { isSameMap, noTasks, type Tasks } from './tasks.ts';

/** An expensive target assignment, which another thread computes. */
export interface TasksJob {
  readonly input: TaskAssignment;
  /** The group's epoch that the targets are for. */
  readonly epoch: number;
  /** The member ID for each instance ID at the start of the job. */
  readonly instances: ReadonlyMap<string | null, string>;
}

export interface AssignTasks {
  readonly kind: 'assignTasks';
  readonly groupId: string;
  readonly job: TasksJob;
}

export interface TasksAssigned {
  readonly api: 'tasksAssigned';
  readonly groupId: string;
  /** The same object as in the message. */
  readonly job: TasksJob;
  /** By member; null if the work failed. */
  readonly targets: ReadonlyMap<string, Tasks> | null;
}

/** The timer belongs to the group, and no member has an empty id. */
const initialDelay = ['', 'initial delay'] as const;

function isInInitialDelay(served: ServedStreamsGroup): boolean {
  return (served.findTimer(...initialDelay)?.index ?? -1) !== -1;
}

/** The first member of an empty group waits for others, so that tasks do not move right after they start. */
export function beginInitialDelay(context: GroupContext, served: ServedStreamsGroup, delayMs: number): void {
  if (delayMs === 0 || isInInitialDelay(served)) return;
  const timer = served.timer(...initialDelay, () =>
    decide(context, served, {
      run: () => {
        if (served.group.members.size > 0) updateTargets(context, served, settingsOf(context, served.group.id));
        return () => {};
      },
      // The next heartbeat computes the target assignment.
      refuse: () => {},
    }),
  );
  context.deadlines.set(timer, context.now.monotonicMs + delayMs);
}

/** Computes a new target assignment after an epoch bump. Returns the reason if that is delayed, or null. */
export function updateTargets(
  context: GroupContext,
  served: ServedStreamsGroup,
  settings: StreamsSettings,
): string | null {
  const { group, view } = served;
  if (isInInitialDelay(served)) return 'Assignment delayed due to the configured initial rebalance delay.';
  // If the topic metadata differs from that of the group epoch, a heartbeat has failed to record it. The next heartbeat
  // bumps the epoch.
  if (!group.needsTargets || served.assigning !== null || view?.hash !== group.head.metadataHash) return null;
  if (!mayAssign(group.targetEpoch.atMs, settings.assignmentIntervalMs, context.now.wallMs))
    return 'Assignment delayed due to the configured assignment interval.';
  const members = [...group.members.values()];
  const input: TaskAssignment = {
    members: members.map(({ id, processId, assigned }) => {
      return { id, processId, assigned, offsets: group.reportOf(id).offsets };
    }),
    tasks: view.layout.kind === 'ready' ? view.layout.tasks : new Map(),
    standbyReplicas: settings.standbyReplicas,
  };
  const { epoch } = group.head;
  if (settings.offloadsAssignment && sizeOf(input) > groupLimits.assignedAtOnce) {
    served.assigning = { input, epoch, instances: new Map(members.map(({ id, instanceId }) => [instanceId, id])) };
    context.send({ kind: 'assignTasks', groupId: group.id, job: served.assigning });
  } else writeTargets(context, served, epoch, assignTasks(input));
  return null;
}

/** Estimates the cost of computing an assignment. A task costs more than a consumer group's partition. */
function sizeOf({ members, tasks, standbyReplicas }: TaskAssignment): number {
  let size = 0;
  for (const { offsets } of members) size += 1 + offsets.size;
  for (const { count, isStateful } of tasks.values()) size += count * (isStateful ? 1 + standbyReplicas : 1);
  return 4 * size;
}

function writeTargets(
  context: GroupContext,
  served: ServedStreamsGroup,
  epoch: number,
  targets: ReadonlyMap<string, Tasks>,
) {
  const { group } = served;
  assert(epoch > group.targetEpoch.epoch, 'streams group: the epoch of the target assignment must increase');
  for (const id of [...group.members.keys()].sort()) {
    const target = targets.get(id) ?? noTasks;
    if (!group.hasTarget(id) || !isSameMap(group.targetOf(id), target)) served.record('target', target, id);
  }
  served.record('targetEpoch', { epoch, atMs: context.now.wallMs });
}

/** Writes a target assignment computed by another thread. The membership may have changed in the meantime. */
export function tasksAssigned(context: GroupContext, { groupId, job, targets }: TasksAssigned): void {
  const served = groupOfType<ServedStreamsGroup>(context, 'streams', groupId);
  if (served?.assigning !== job) return;
  const end = (): boolean => {
    const isOpen = served.assigning === job;
    if (isOpen) served.assigning = null;
    return isOpen;
  };
  decide(context, served, {
    run: () => {
      if (end() && targets !== null && served.group.targetEpoch.epoch < job.epoch) {
        // Another process may have replaced a static member, together with its target.
        const all = new Map(targets);
        for (const { id, instanceId } of served.group.members.values()) {
          const before = instanceId === null ? undefined : job.instances.get(instanceId);
          if (before !== undefined && !all.has(id)) all.set(id, targets.get(before)!);
        }
        writeTargets(context, served, job.epoch, all);
      }
      return () => {};
    },
    refuse: end,
  });
}
