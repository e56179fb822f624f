import { errorCode } from '../../protocol/errors.ts';
import type { InitProducerIdRequest } from '../../protocol/generated/init-producer-id-request.js';
import { isWritable } from '../../protocol/utf8.ts';
import { callWithProducerIds, fencedErrorFor } from '../ask-transactions.ts';
import type { HandlerOf } from '../handler.ts';
import type { BrokerServices } from '../services.ts';

/**
 * InitProducerId, versions 0 to 5. Idempotent producers (without a transactional id) get a new id with epoch 0. If they
 * send an id and epoch (from version 3), these are replaced, and the epoch is not bumped. A transactional id gets its
 * producer id with the next epoch, which fences the client that had the id before and ends its open transaction.
 *
 * Two-phase commit (KIP-939) is switched off, as in Apache Kafka 4.4.
 */
const none = { id: -1n, epoch: -1 } as const;
const fencedSince = 4;

export const handleInitProducerId: HandlerOf<'InitProducerId'> = (request, context, services, respond) => {
  const { transactionalId, transactionTimeoutMs: timeoutMs, producerId, producerEpoch: epoch } = request;
  const refuse = (code: number): void => respond({ errorCode: code, producerEpoch: none.epoch });
  const code = validateRequest(request, services);
  if (code !== 0) refuse(code);
  else if (transactionalId === null) {
    services.producerIds.take((failure, freshId) => {
      respond({ errorCode: failure, producerId: freshId, producerEpoch: failure === 0 ? 0 : none.epoch });
    });
  } else {
    const identity = { transactionalId, producerId, epoch };
    const call = { api: 'initProducerId', ...identity, timeoutMs, freshProducerId: null } as const;
    callWithProducerIds(services, context, call, (failure, reply) => {
      if (failure !== 0 || reply === null) refuse(fencedErrorFor(context.version, fencedSince, failure));
      else respond({ errorCode: 0, producerId: reply.producerId, producerEpoch: reply.epoch });
    });
  }
};

function validateRequest(request: InitProducerIdRequest, services: BrokerServices): number {
  const { transactionalId, transactionTimeoutMs, producerId, producerEpoch } = request;
  if ((producerId === none.id) !== (producerEpoch === none.epoch)) return errorCode.INVALID_REQUEST;
  if (transactionalId === null) return 0;
  if (transactionalId === '' || !isWritable(transactionalId)) return errorCode.INVALID_REQUEST;
  const maxMs = services.config().values.number('transaction.max.timeout.ms');
  return transactionTimeoutMs <= 0 || transactionTimeoutMs > maxMs ? errorCode.INVALID_TRANSACTION_TIMEOUT : 0;
}
