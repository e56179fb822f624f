import { groupLimits } from '../base/coordinator-limits.ts';
import { countdown } from '../base/countdown.ts';
import { repeat } from '../base/repeat.ts';
import type { GroupCall, GroupCaller, GroupReplies } from '../protocol/group-calls.ts';
import { partitionOfGroup } from '../protocol/group-partition.ts';
import { askMachine } from './ask-owners.ts';
import { offsetsTopic } from './group-requests.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** The number of partitions of the offsets topic; 0 while the topic does not exist. */
export function groupPartitionCount(services: BrokerServices): number {
  const topicRow = services.topics.findByNameString(offsetsTopic);
  return topicRow < 0 ? 0 : services.topics.partitionCountOf(topicRow);
}

/** The client details that a group records for the request's sender. */
export function callerOf({ clientId, identity, version }: Request): GroupCaller {
  return { clientId: clientId ?? '', clientHost: `/${identity.host}`, version };
}

/** The reply is present only if the error code is 0. */
export type GroupsCallback<A extends GroupCall['api']> = (errorCode: number, reply: GroupReplies[A] | null) => void;

/** Calls the group coordinator of one partition. If `onResponse` throws, only this request fails. */
export function callPartition<C extends GroupCall>(
  services: BrokerServices,
  request: Request,
  partition: number,
  call: C,
  onResponse: GroupsCallback<C['api']>,
): { cancel(): void } | undefined {
  return askMachine(services, request, offsetsTopic, partition, onResponse, ({ owner, row, topicGeneration }, told) =>
    services.askGroups(owner, { kind: 'groups', row, topicGeneration, call }, told),
  );
}

/** Calls the state machine that coordinates a group. */
export function callGroup<C extends GroupCall>(
  services: BrokerServices,
  request: Request,
  groupId: string,
  call: C,
  onResponse: GroupsCallback<C['api']>,
): { cancel(): void } | undefined {
  const count = groupPartitionCount(services);
  const partition = count === 0 ? -1 : partitionOfGroup(groupId, count);
  return callPartition(services, request, partition, call, onResponse);
}

/** Like `callGroup`, for long-running calls, which are cancelled if the connection closes. */
export function callGroupAndWait<C extends GroupCall>(
  services: BrokerServices,
  request: Request,
  groupId: string,
  call: C,
  onResponse: GroupsCallback<C['api']>,
): void {
  const { peer } = request;
  let hasResponse = false;
  const asked = callGroup(services, request, groupId, call, (code, reply) => {
    hasResponse = true;
    peer.onClose = undefined;
    onResponse(code, reply);
  });
  if (!hasResponse) peer.onClose = () => asked?.cancel();
}

/**
 * Calls several partitions, each with the requested groups that it stores, a few partitions at a time. Calls `done`
 * when all have responded.
 */
export function callByPartition<C extends GroupCall>(
  services: BrokerServices,
  request: Request,
  groupIds: Iterable<string>,
  callOf: (groupIds: readonly string[]) => C,
  onResponse: (groupIds: readonly string[], errorCode: number, reply: GroupReplies[C['api']] | null) => void,
  done: () => void,
): void {
  const count = groupPartitionCount(services);
  const byPartition = Map.groupBy(groupIds, (id) => (count === 0 ? -1 : partitionOfGroup(id, count)));
  const one = countdown(byPartition.size, done);
  for (const [partition, ids] of byPartition) {
    let from = 0;
    repeat((again) => {
      if (from >= ids.length) {
        one();
        return;
      }
      const some = ids.slice(from, from + groupLimits.groupsPerCall);
      from += some.length;
      callPartition(services, request, partition, callOf(some), (code, reply) => {
        onResponse(some, code, reply);
        again();
      });
    });
  }
}
