import type { TopicId } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { OffsetFetchRequest, OffsetFetchRequestGroup } from '../../protocol/generated/offset-fetch-request.js';
import type { OffsetFetchResponse, OffsetFetchResponseGroup } from '../../protocol/generated/offset-fetch-response.js';
import type { Init } from '../../protocol/types.ts';
import { type Check, type CheckContext, inOrder, splitByAccess } from './check.ts';

const severalSince = 8;
const topicIdsSince = 10;
const groupErrorSince = 2;
const groupRefused = errorCode.GROUP_AUTHORIZATION_FAILED;
const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;

interface NamedTopic {
  readonly name?: string | undefined;
  readonly topicId?: TopicId | undefined;
}

interface RequestedTopic extends NamedTopic {
  readonly partitionIndexes: readonly number[];
}

function mayDescribeTopic({ name, topicId }: NamedTopic, context: CheckContext): boolean {
  const known = context.version >= topicIdsSince && topicId !== undefined ? context.topicName(topicId) : name;
  return known === undefined || context.access.allows('Describe', 'Topic', known);
}

function denyTopic({ name, topicId, partitionIndexes }: RequestedTopic, version: number, code: number) {
  return {
    ...(version >= topicIdsSince ? { topicId } : { name }),
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1n,
      metadata: '',
      errorCode: code,
    })),
  };
}

/**
 * A request may name some topics of a group, or none for all. In the second case the response has only visible topics.
 */
export const checkOffsetFetch: Check<OffsetFetchRequest, OffsetFetchResponse> = (request, context) =>
  context.version >= severalSince ? checkGroups(request, context) : checkOne(request, context);

const checkOne: Check<OffsetFetchRequest, OffsetFetchResponse> = (request, context) => {
  const { version, access } = context;
  const { groupId, topics } = request;
  if (!access.allows('Describe', 'Group', groupId)) {
    if (version >= groupErrorSince) return { response: { errorCode: groupRefused } };
    return { response: { topics: (topics ?? []).map((topic) => denyTopic(topic, version, groupRefused)) } };
  }
  const { allowed, refused } = splitByAccess(topics ?? [], (topic) => mayDescribeTopic(topic, context));
  const responses = refused.map((topic) => denyTopic(topic, version, topicRefused));
  const complete = (response: Init<OffsetFetchResponse>): Init<OffsetFetchResponse> => {
    const told = (response.topics ?? []).filter((topic) => topics !== null || mayDescribeTopic(topic, context));
    return { ...response, topics: [...told, ...responses] };
  };
  return { request: { ...request, topics: topics === null ? null : allowed }, complete };
};

const checkGroups: Check<OffsetFetchRequest, OffsetFetchResponse> = (request, context) => {
  const { version, access } = context;
  const groups = splitByAccess(request.groups, ({ groupId }) => access.allows('Describe', 'Group', groupId));
  const parts = groups.allowed.map((group) => ({
    group,
    ...splitByAccess(group.topics ?? [], (topic) => mayDescribeTopic(topic, context)),
  }));
  const complete = ({ groups: responses = [], ...rest }: Init<OffsetFetchResponse>): Init<OffsetFetchResponse> => {
    const told = responses.map((response, index): Init<OffsetFetchResponseGroup> => {
      const { group, refused } = parts[index]!;
      if ((response.errorCode ?? 0) !== 0) return response;
      const seen = (response.topics ?? []).filter((topic) => group.topics !== null || mayDescribeTopic(topic, context));
      return { ...response, topics: [...seen, ...refused.map((topic) => denyTopic(topic, version, topicRefused))] };
    });
    const refused = new Set(groups.refused);
    const errorOf = (group: OffsetFetchRequestGroup) =>
      refused.has(group) ? { groupId: group.groupId, errorCode: groupRefused } : null;
    return { ...rest, groups: inOrder(request.groups, told, errorOf) };
  };
  const allowed = parts.map(({ group, allowed: topics }) => (group.topics === null ? group : { ...group, topics }));
  return { request: { ...request, groups: allowed }, complete };
};
