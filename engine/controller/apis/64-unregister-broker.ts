import { errorCode } from '../../protocol/errors.ts';
import type { UnregisterBrokerRequest } from '../../protocol/generated/unregister-broker-request.js';
import type { UnregisterBrokerResponse } from '../../protocol/generated/unregister-broker-response.js';
import type { Init } from '../../protocol/types.ts';
import { unregisterBroker } from '../broker-lifecycle.ts';
import { type Decision, type DecisionContext, respond } from '../decision.ts';
import { PartitionChanger } from '../partition-changer.ts';

type Response = Init<UnregisterBrokerResponse>;

/**
 * UnregisterBroker (KIP-631): removes the broker's registration. A broker that is alive will have to register again.
 */
export function decideUnregisterBroker(
  context: DecisionContext,
  { brokerId }: UnregisterBrokerRequest,
): Decision<Response> {
  const broker = context.image.broker(brokerId);
  if (broker === undefined) {
    const errorMessage = `Broker ID ${brokerId} is not currently registered`;
    return respond({ throttleTimeMs: 0, errorCode: errorCode.BROKER_ID_NOT_REGISTERED, errorMessage });
  }
  const changer = new PartitionChanger(context);
  unregisterBroker(changer, broker);
  // After a partial decision, the client's retry triggers the next part.
  const code = changer.isPartial ? errorCode.REQUEST_TIMED_OUT : 0;
  return {
    records: changer.records,
    atomic: false,
    response: { throttleTimeMs: 0, errorCode: code, errorMessage: '' },
  };
}
