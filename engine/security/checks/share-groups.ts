/** The offsets of share groups, and their state (KIP-932). Heartbeats and descriptions are checked as for consumers. */
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { AlterShareGroupOffsetsRequest } from '../../protocol/generated/alter-share-group-offsets-request.js';
import type { AlterShareGroupOffsetsResponse } from '../../protocol/generated/alter-share-group-offsets-response.js';
import type { DeleteShareGroupOffsetsRequest } from '../../protocol/generated/delete-share-group-offsets-request.js';
import type { DeleteShareGroupOffsetsResponse } from '../../protocol/generated/delete-share-group-offsets-response.js';
import type { DeleteShareGroupStateRequest } from '../../protocol/generated/delete-share-group-state-request.js';
import type { DeleteShareGroupStateResponse } from '../../protocol/generated/delete-share-group-state-response.js';
import type { DescribeShareGroupOffsetsRequest } from '../../protocol/generated/describe-share-group-offsets-request.js';
import type { DescribeShareGroupOffsetsResponse } from '../../protocol/generated/describe-share-group-offsets-response.js';
import type { Init } from '../../protocol/types.ts';
import { clusterName } from '../acl-codes.ts';
import { type Check, splitByAccess } from './check.ts';

const errorFields = (code: number) => ({ errorCode: code, errorMessage: errorMessage(code) });
const groupRefused = errorFields(errorCode.GROUP_AUTHORIZATION_FAILED);
const topicRefused = errorFields(errorCode.TOPIC_AUTHORIZATION_FAILED);

/** For all five APIs of share state: they name their partitions, and refuse them, in the same way. */
export const checkShareState: Check<DeleteShareGroupStateRequest, DeleteShareGroupStateResponse> = (
  request,
  { access },
) => {
  if (access.allows('ClusterAction', 'Cluster', clusterName)) return { request };
  const refused = errorFields(errorCode.CLUSTER_AUTHORIZATION_FAILED);
  const results = request.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => ({ partition, ...refused })),
  }));
  return { response: { results } };
};

/** A request for all topics of a group gets those that the client may see. */
export const checkDescribeShareOffsets: Check<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse> = (
  request,
  { access },
) => {
  const maySee = ({ topicName = '' }): boolean => access.allows('Describe', 'Topic', topicName);
  const parts = request.groups.map((group) => {
    return access.allows('Describe', 'Group', group.groupId)
      ? { group, ...splitByAccess(group.topics ?? [], maySee) }
      : null;
  });
  const groups = parts.flatMap((part) =>
    part === null ? [] : [{ ...part.group, topics: part.group.topics && part.allowed }],
  );
  const complete = (response: Init<DescribeShareGroupOffsetsResponse>) => {
    const responses = (response.groups ?? []).values();
    const all = parts.map((part, index) => {
      if (part === null) return { groupId: request.groups[index]!.groupId, errorCode: groupRefused.errorCode };
      const response = responses.next().value ?? {};
      if ((response.errorCode ?? 0) !== 0) return response;
      const { topics = [] } = response;
      const refused = part.refused.map(({ topicName, partitions }) => ({
        topicName,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, startOffset: -1n, ...topicRefused })),
      }));
      return { ...response, topics: part.group.topics === null ? topics.filter(maySee) : [...topics, ...refused] };
    });
    return { ...response, groups: all };
  };
  return { request: { ...request, groups }, complete };
};

export const checkAlterShareOffsets: Check<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse> = (
  request,
  { access },
) => {
  if (!access.allows('Read', 'Group', request.groupId)) return { response: groupRefused };
  const { allowed, refused } = splitByAccess(request.topics, ({ topicName }) =>
    access.allows('Read', 'Topic', topicName),
  );
  const responses = refused.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...topicRefused })),
  }));
  return { request: { ...request, topics: allowed }, complete: (response) => withDenied(response, responses) };
};

export const checkDeleteShareOffsets: Check<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse> = (
  request,
  { access },
) => {
  if (!access.allows('Delete', 'Group', request.groupId)) return { response: groupRefused };
  const { allowed, refused } = splitByAccess(request.topics, ({ topicName }) =>
    access.allows('Read', 'Topic', topicName),
  );
  const responses = refused.map(({ topicName }) => ({ topicName, ...topicRefused }));
  return { request: { ...request, topics: allowed }, complete: (response) => withDenied(response, responses) };
};

function withDenied<Topic>(
  response: { readonly errorCode?: number | undefined; readonly responses?: readonly Topic[] | undefined },
  refused: readonly Topic[],
) {
  return (response.errorCode ?? 0) === 0
    ? { ...response, responses: [...refused, ...(response.responses ?? [])] }
    : response;
}
