import type { AddOffsetsToTxnRequest } from '../../protocol/generated/add-offsets-to-txn-request.js';
import type { AddOffsetsToTxnResponse } from '../../protocol/generated/add-offsets-to-txn-response.js';
import { partitionOfGroup } from '../../protocol/group-partition.ts';
import type { Init } from '../../protocol/types.ts';
import { groupPartitionCount } from '../ask-groups.ts';
import { callTransaction, fencedErrorFor } from '../ask-transactions.ts';
import { offsetsTopic } from '../group-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/** AddOffsetsToTxn, versions 0 to 4: the partition that stores the group becomes part of the transaction. */
const fencedSince = 2;

export function handleAddOffsetsToTxn(
  { transactionalId, producerId, producerEpoch: epoch, groupId }: AddOffsetsToTxnRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<AddOffsetsToTxnResponse>) => void,
): void {
  // The offsets topic may not exist yet, because the client may send FindCoordinator only after this request.
  const count = groupPartitionCount(services) || services.config().values.number('offsets.topic.num.partitions');
  const topics = [{ topic: offsetsTopic, partitions: [partitionOfGroup(groupId, count)] }];
  const call = { api: 'addPartitions', transactionalId, producerId, epoch, topics, clientVersion: 0 } as const;
  callTransaction(services, context, call, (code, reply) => {
    respond({ errorCode: fencedErrorFor(context.version, fencedSince, code === 0 ? reply!.errorCode : code) });
  });
}
