import type { EndTxnRequest } from '../../protocol/generated/end-txn-request.js';
import type { EndTxnResponse } from '../../protocol/generated/end-txn-response.js';
import type { Init } from '../../protocol/types.ts';
import { callWithProducerIds, fencedErrorFor } from '../ask-transactions.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * EndTxn, versions 0 to 5: commits or aborts. The response is sent when the decision is committed; the markers are
 * written after that. From version 5 on the client gets the epoch of its next transaction (KIP-890).
 */
const fencedSince = 2;
const epochsSince = 5;

export function handleEndTxn(
  { transactionalId, producerId, producerEpoch: epoch, committed: isCommit }: EndTxnRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<EndTxnResponse>) => void,
): void {
  const clientVersion = context.version >= epochsSince ? 2 : 0;
  const identity = { transactionalId, producerId, epoch };
  const call = { api: 'endTransaction', ...identity, isCommit, clientVersion, freshProducerId: null } as const;
  callWithProducerIds(services, context, call, (code, reply) => {
    const errorCode = fencedErrorFor(context.version, fencedSince, code);
    const next = context.version >= epochsSince && reply !== null;
    respond(next ? { errorCode, producerId: reply.producerId, producerEpoch: reply.epoch } : { errorCode });
  });
}
