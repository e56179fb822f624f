import { errorCode } from '../../protocol/errors.ts';
import { groupError, type Rejection } from '../consumer/rejection.ts';
import type { GroupContext } from '../types.ts';
import { writeEpoch } from './epochs.ts';
import { isReconciled, isSameAssignment, type StreamsMember } from './member.ts';
import { assertStep, reconcile } from './reconcile.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import { awaitRevocation } from './sessions.ts';
import type { StreamsSettings } from './settings.ts';
import { isSameMap, type StreamsTask, subtopologyOf, type TaskLists } from './tasks.ts';
import { Stage, type StageContext } from './warm-up.ts';

/** Takes a member one step towards its tasks in the group's stage. */
export function advanceMember(
  context: GroupContext,
  served: ServedStreamsGroup,
  settings: StreamsSettings,
  member: StreamsMember,
  owned: TaskLists | null,
): StreamsMember | Rejection {
  const { group } = served;
  const stage = currentStage(context, served, member, {
    settings,
    isLarge: (task) => changelogMayExceed(context, served, task, settings.acceptableRecoveryLag),
    nowMs: context.now.monotonicMs,
  });
  const target = stage.tasksOf(member.id);
  const next = reconcile(member, { target, targetEpoch: group.targetEpoch.epoch, owned, holders: group });
  if (next === null) {
    const reason = 'The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.';
    return groupError(errorCode.FENCED_MEMBER_EPOCH, reason);
  }
  if (isSameAssignment(member, next)) return member;
  assertStep(member, next, group);
  served.record('current', next, member.id);
  awaitRevocation(context, served, next);
  return next;
}

/** Starts the next stage if it is due, by giving the unchanged target assignment a new epoch. */
function currentStage(
  context: GroupContext,
  served: ServedStreamsGroup,
  member: StreamsMember,
  facts: StageContext,
): Stage {
  const { group } = served;
  if (served.stage?.targetEpoch !== group.targetEpoch) served.stage = new Stage(group, facts, served.stage);
  const { stage } = served;
  if (group.needsTargets) return stage;
  // The previous coordinator may have computed a different stage for this epoch.
  const isAstray =
    isReconciled(member, group.targetEpoch.epoch) && !isSameMap(member.assigned, stage.tasksOf(member.id));
  const reason = stage.endReason(member, facts) ?? (isAstray ? 'its tasks are being migrated to other members' : null);
  if (reason === null) return stage;
  writeEpoch(context, served, { reason });
  served.record('targetEpoch', { ...group.targetEpoch, epoch: group.head.epoch });
  served.stage = new Stage(group, facts, stage);
  return served.stage;
}

/**
 * Whether a task's changelogs may have more than `records` records. Running tasks do not report their size, but the
 * group's offsets give an upper bound on the records that a task has read.
 */
function changelogMayExceed(
  { offsets }: GroupContext,
  { group, view }: ServedStreamsGroup,
  task: StreamsTask,
  records: bigint,
): boolean {
  if (view?.layout.kind !== 'ready' || view.layout.tasks.get(subtopologyOf(task))?.isStateful !== true) return false;
  let read = 0n;
  for (const { topic, partitions } of view.partitionsOf([task]))
    read += offsets.get(group.id, topic, partitions[0]!)?.offset ?? 0n;
  return read > records;
}
