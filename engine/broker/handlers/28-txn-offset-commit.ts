import { zeroUuid } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { TxnOffsetCommitResponse } from '../../protocol/generated/txn-offset-commit-response.js';
import { partitionOfGroup } from '../../protocol/group-partition.ts';
import type { Init } from '../../protocol/types.ts';
import { groupPartitionCount } from '../ask-groups.ts';
import { offsetsTopic } from '../group-requests.ts';
import type { HandlerOf } from '../handler.ts';
import { toClientErrorCode, verifyTransaction } from '../verify-transaction.ts';
import { commitOffsets } from './08-offset-commit.ts';

/**
 * TxnOffsetCommit, versions 0 to 6: offsets of a group that take effect when the transaction is committed. From version
 * 5 on the group's partition becomes part of the transaction by this request (KIP-890). Topics have ids from version 6
 * on.
 */
const abortableSince = 4;
const addsSince = 5;
const idsSince = 6;
/** Versions of OffsetCommit with the same topics and errors. */
const equivalentCommitVersion = { names: 9, ids: 10 } as const;

export const handleTxnOffsetCommit: HandlerOf<'TxnOffsetCommit'> = (request, context, services, respond) => {
  const { transactionalId, producerId, producerEpoch: epoch, groupId, topics } = request;
  const everywhere = (code: number): Init<TxnOffsetCommitResponse> => ({
    topics: topics.map(({ name, topicId, partitions }) => ({
      ...(context.version >= idsSince ? { topicId } : { name }),
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code })),
    })),
  });
  if (groupId === '') {
    respond(everywhere(errorCode.INVALID_GROUP_ID));
    return;
  }
  const count = groupPartitionCount(services);
  if (count === 0) {
    respond(everywhere(errorCode.COORDINATOR_NOT_AVAILABLE));
    return;
  }
  const participant = { transactionalId, producerId, epoch, adds: context.version >= addsSince };
  const partitions = [partitionOfGroup(groupId, count)];
  verifyTransaction(
    services,
    context,
    participant,
    [{ topic: offsetsTopic, partitions }],
    ([code = 0], verifiedAtMs) => {
      if (code !== 0) {
        const refused = toClientErrorCode(code, participant, context.version >= abortableSince);
        respond(
          everywhere(refused === errorCode.NOT_ENOUGH_REPLICAS ? errorCode.COORDINATOR_LOAD_IN_PROGRESS : refused),
        );
        return;
      }
      const version = context.version >= idsSince ? equivalentCommitVersion.ids : equivalentCommitVersion.names;
      const commit = {
        ...request,
        retentionTimeMs: -1n,
        topics: topics.map((topic) => ({ ...topic, topicId: topic.topicId ?? zeroUuid })),
      };
      const producer = { producerId, epoch, verifiedAtMs };
      commitOffsets(commit, { version, producer }, context, services, respond);
    },
  );
};
