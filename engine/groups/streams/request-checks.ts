import { errorCode } from '../../protocol/errors.ts';
import type { StreamsGroupHeartbeatRequest as Request } from '../../protocol/generated/streams-group-heartbeat-request.js';
import { isWritable } from '../../protocol/utf8.ts';
import { restartingEpoch } from '../consumer/member.ts';
import { groupError, type Rejection } from '../consumer/rejection.ts';
import type { Ready } from './layout.ts';
import { streamsLimits } from './limits.ts';
import { roles, type TaskLists, taskOf } from './tasks.ts';
import { idsError, topologyError } from './topology.ts';

export const invalidRequest = (reason: string): Rejection => groupError(errorCode.INVALID_REQUEST, reason);

/** The tasks that a member claims to have; null if they are as in its last heartbeat. */
export function ownedBy({ activeTasks, standbyTasks, warmupTasks }: Request): TaskLists | null {
  return activeTasks && standbyTasks && warmupTasks && { activeTasks, standbyTasks, warmupTasks };
}

/** Returns an error for the first blank field. Omitted fields are valid. */
export function emptyFieldError(fields: Readonly<Record<string, string | null>>): string | null {
  const name = Object.keys(fields).find((key) => fields[key]?.trim() === '');
  return name === undefined ? null : `${name} can't be empty.`;
}

/** Invalid UTF-8 grows when it is decoded, and may then no longer fit in a record or a response. */
export function lengthError(value: unknown): string | null {
  const isTooLong = (part: unknown): boolean =>
    typeof part === 'string'
      ? !isWritable(part)
      : typeof part === 'object' &&
        part !== null &&
        !(part instanceof Uint8Array) &&
        Object.values(part).some(isTooLong);
  return isTooLong(value) ? 'A string in the request is too long.' : null;
}

/** Validates a heartbeat independently of the group's state. Returns null if it is valid. */
export function heartbeatError(request: Request, clientId: string): Rejection | null {
  const { topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0))
    return invalidRequest('Regular expressions for source topics are not supported yet.');
  const { memberId: MemberId, groupId: GroupId, instanceId: InstanceId, rackId: RackId } = request;
  const fault =
    emptyFieldError({ MemberId, GroupId, InstanceId, RackId }) ??
    (request.memberEpoch === 0 ? joinError(request) : nonJoinError(request)) ??
    lengthError([request, clientId]) ??
    idsError(roles.flatMap((role) => request[`${role}Tasks`] ?? [])) ??
    offsetsError(request.taskOffsets ?? []) ??
    offsetsError(request.taskEndOffsets ?? []);
  if (fault !== null) return invalidRequest(fault);
  const reason = topology === null ? null : topologyError({ ...topology, description: null });
  return reason === null ? null : groupError(errorCode.STREAMS_INVALID_TOPOLOGY, reason);
}

function joinError(request: Request): string | null {
  if (request.rebalanceTimeoutMs === -1) return 'RebalanceTimeoutMs must be provided in first request.';
  const role = roles.find((each) => request[`${each}Tasks`]?.length !== 0);
  if (role !== undefined) return `${role[0]!.toUpperCase()}${role.slice(1)}Tasks must be empty when (re-)joining.`;
  return request.topology === null ? 'Topology must be non-null when (re-)joining.' : null;
}

function nonJoinError(request: Request): string | null {
  const { memberEpoch } = request;
  if (memberEpoch === restartingEpoch && request.instanceId === null) return "InstanceId can't be null.";
  if (memberEpoch < restartingEpoch) return `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`;
  if (ownedBy(request) === null && roles.some((role) => request[`${role}Tasks`] !== null))
    return 'If one task-type is non-null, all must be non-null.';
  return request.topology === null ? null : 'Topology can only be provided when (re-)joining.';
}

function offsetsError(offsets: NonNullable<Request['taskOffsets']>): string | null {
  if (offsets.length > streamsLimits.tasks) return `Offsets can be reported for at most ${streamsLimits.tasks} tasks.`;
  const fault = idsError(offsets);
  if (fault !== null) return fault;
  const seen = new Set<string>();
  for (const { subtopologyId, partition } of offsets) {
    const task = taskOf(subtopologyId, partition);
    if (seen.has(task))
      return `Task offsets contain a duplicate entry for subtopology ${subtopologyId} and partition ${partition}.`;
    seen.add(task);
  }
  return null;
}

/** A member may only claim tasks that the topology has. */
export function ownedTasksError(owned: TaskLists | null, { tasks }: Ready): Rejection | null {
  for (const { subtopologyId: id, partitions } of roles.flatMap((role) => owned?.[`${role}Tasks`] ?? [])) {
    const count = tasks.get(id)?.count;
    if (count === undefined) return invalidRequest(`Subtopology ${id} does not exist in the topology.`);
    const wrong = partitions.find((partition) => partition < 0 || partition >= count);
    if (wrong !== undefined)
      return invalidRequest(
        `Task ${wrong} for subtopology ${id} is invalid. Number of tasks for this subtopology: ${count}`,
      );
  }
  return null;
}
