import { errorCode } from '../../protocol/errors.ts';
import type { AddOffsetsToTxnRequest } from '../../protocol/generated/add-offsets-to-txn-request.js';
import type { AddOffsetsToTxnResponse } from '../../protocol/generated/add-offsets-to-txn-response.js';
import type {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnTopic,
} from '../../protocol/generated/add-partitions-to-txn-request.js';
import type { AddPartitionsToTxnResponse } from '../../protocol/generated/add-partitions-to-txn-response.js';
import type { DescribeTransactionsRequest } from '../../protocol/generated/describe-transactions-request.js';
import type {
  DescribeTransactionsResponse,
  TransactionState,
} from '../../protocol/generated/describe-transactions-response.js';
import type { InitProducerIdRequest } from '../../protocol/generated/init-producer-id-request.js';
import type { InitProducerIdResponse } from '../../protocol/generated/init-producer-id-response.js';
import type { ListTransactionsRequest } from '../../protocol/generated/list-transactions-request.js';
import type { ListTransactionsResponse } from '../../protocol/generated/list-transactions-response.js';
import type { TxnOffsetCommitRequest } from '../../protocol/generated/txn-offset-commit-request.js';
import type { TxnOffsetCommitResponse } from '../../protocol/generated/txn-offset-commit-response.js';
import type { WriteTxnMarkersRequest } from '../../protocol/generated/write-txn-markers-request.js';
import type { WriteTxnMarkersResponse } from '../../protocol/generated/write-txn-markers-response.js';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../access.ts';
import { clusterName } from '../acl-codes.ts';
import { type Check, eachTopic, inOrder, splitByAccess } from './check.ts';
import { committedName, denyCommit } from './groups.ts';

const transactionalIdDenied = errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;
const groupRefused = errorCode.GROUP_AUTHORIZATION_FAILED;
const clusterRefused = errorCode.CLUSTER_AUTHORIZATION_FAILED;

/** For requests that only end a transaction. */
export const checkTransaction: Check<{ readonly transactionalId: string }, never> = (request, { access }) =>
  access.allows('Write', 'TransactionalId', request.transactionalId)
    ? { request }
    : { errorCode: transactionalIdDenied };

/** An idempotent producer gets an id if it may write to any topic. */
export const checkInitProducerId: Check<InitProducerIdRequest, InitProducerIdResponse> = (request, { access }) => {
  const { transactionalId } = request;
  const refuse = (code: number) => ({ response: { errorCode: code, producerId: -1n, producerEpoch: -1 } });
  if (transactionalId === null) {
    const isAllowed =
      access.allows('IdempotentWrite', 'Cluster', clusterName, 'ifAllowed') || access.allowsSome('Write', 'Topic');
    return isAllowed ? { request } : refuse(clusterRefused);
  }
  return access.allows('Write', 'TransactionalId', transactionalId) ? { request } : refuse(transactionalIdDenied);
};

/** From this version on only brokers send AddPartitionsToTxn. */
const interBrokerSince = 4;

/** If the client may not write to one of the topics, none is added. */
export const checkAddPartitionsToTxn: Check<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse> = (
  request,
  { access, version },
) => {
  if (version >= interBrokerSince) {
    return access.allows('ClusterAction', 'Cluster', clusterName) ? { request } : { errorCode: clusterRefused };
  }
  const topics = request.v3AndBelowTopics;
  const refuse = (codeOf: (topic: AddPartitionsToTxnTopic) => number) => ({
    response: {
      resultsByTopicV3AndBelow: topics.map((topic) => ({
        name: topic.name,
        resultsByPartition: topic.partitions.map((partitionIndex) => ({
          partitionIndex,
          partitionErrorCode: codeOf(topic),
        })),
      })),
    },
  });
  if (!access.allows('Write', 'TransactionalId', request.v3AndBelowTransactionalId))
    return refuse(() => transactionalIdDenied);
  const refused = new Set(topics.filter(({ name }) => !access.allows('Write', 'Topic', name)));
  if (refused.size === 0) return { request };
  return refuse((topic) => (refused.has(topic) ? topicRefused : errorCode.OPERATION_NOT_ATTEMPTED));
};

export const checkAddOffsetsToTxn: Check<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> = (request, { access }) => {
  if (!access.allows('Write', 'TransactionalId', request.transactionalId)) return { errorCode: transactionalIdDenied };
  return access.allows('Read', 'Group', request.groupId) ? { request } : { errorCode: groupRefused };
};

const commitIdsSince = 6;
const checkCommittedTopics: Check<TxnOffsetCommitRequest, TxnOffsetCommitResponse> = eachTopic(
  'Read',
  committedName(commitIdsSince),
  denyCommit(commitIdsSince, topicRefused),
);

export const checkTxnOffsetCommit: typeof checkCommittedTopics = (request, context) => {
  const { access } = context;
  const everywhere = (code: number) => {
    const refuse = denyCommit(commitIdsSince, code);
    return { response: { topics: request.topics.map((topic) => refuse(topic, context)) } };
  };
  if (!access.allows('Write', 'TransactionalId', request.transactionalId)) return everywhere(transactionalIdDenied);
  if (!access.allows('Read', 'Group', request.groupId)) return everywhere(groupRefused);
  return checkCommittedTopics(request, context);
};

/** Coordinators send markers, and so do tools that abort hanging transactions. */
export function mayWriteMarkers(access: Access): boolean {
  return (
    access.allows('Alter', 'Cluster', clusterName, 'ifAllowed') ||
    access.allows('ClusterAction', 'Cluster', clusterName)
  );
}

export const checkWriteTxnMarkers: Check<WriteTxnMarkersRequest, WriteTxnMarkersResponse> = (request, { access }) => {
  if (mayWriteMarkers(access)) return { request };
  const markers = request.markers.map(({ producerId, topics }) => ({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: clusterRefused })),
    })),
  }));
  return { response: { markers } };
};

/** The description of a transaction has only topics that the client may see. */
export const checkDescribeTransactions: Check<DescribeTransactionsRequest, DescribeTransactionsResponse> = (
  request,
  { access },
) => {
  const { allowed, refused } = splitByAccess(request.transactionalIds, (id) =>
    access.allows('Describe', 'TransactionalId', id),
  );
  const hidden = new Set(refused);
  const complete = ({ transactionStates = [], ...rest }: Init<DescribeTransactionsResponse>) => {
    const told = transactionStates.map(({ topics = [], ...state }) => ({
      ...state,
      topics: topics.filter(({ topic = '' }) => access.allows('Describe', 'Topic', topic)),
    }));
    const errorOf = (transactionalId: string) =>
      hidden.has(transactionalId) ? { transactionalId, errorCode: transactionalIdDenied, topics: [] } : null;
    return {
      ...rest,
      transactionStates: inOrder<string, Init<TransactionState>>(request.transactionalIds, told, errorOf),
    };
  };
  return { request: { ...request, transactionalIds: allowed }, complete };
};

export const checkListTransactions: Check<ListTransactionsRequest, ListTransactionsResponse> = (
  request,
  { access },
) => {
  const complete = ({ transactionStates = [], ...rest }: Init<ListTransactionsResponse>) => ({
    ...rest,
    transactionStates: transactionStates.filter(({ transactionalId = '' }) =>
      access.allows('Describe', 'TransactionalId', transactionalId),
    ),
  });
  return { request, complete };
};
