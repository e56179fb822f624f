import { producerIdFloor } from '../../base/producer-id-floor.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { AllocateProducerIdsRequest } from '../../protocol/generated/allocate-producer-ids-request.js';
import type { AllocateProducerIdsResponse } from '../../protocol/generated/allocate-producer-ids-response.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import { recordKey } from '../../protocol/record-keys.ts';
import type { Init } from '../../protocol/types.ts';
import { currentBroker, type Decision, type DecisionContext, decide, respond } from '../decision.ts';
import { controllerLimits } from '../limits.ts';

type Response = Init<AllocateProducerIdsResponse>;

const maxProducerId = 2n ** 63n - 1n;

/** AllocateProducerIds (KIP-730): gives a block of ids to one broker. No id is given out twice. */
export function allocateProducerIds(context: DecisionContext, request: AllocateProducerIdsRequest): Decision<Response> {
  const { brokerId, brokerEpoch } = request;
  const refuse = (code: number) =>
    respond({ throttleTimeMs: 0, errorCode: code, producerIdStart: 0n, producerIdLen: 0 });
  if (currentBroker(context, request) === undefined) return refuse(errorCode.STALE_BROKER_EPOCH);
  // A new cluster may replace a lost one whose producers still run. If both had the same ID, the batches of one would be
  // dropped as duplicates of the other's.
  const start = context.image.producerIds()?.nextProducerId ?? producerIdFloor(context.wallMs);
  const length = controllerLimits.producerIdBlock;
  if (start > maxProducerId - BigInt(length)) return refuse(errorCode.UNKNOWN_SERVER_ERROR);
  const record: MetadataRecord = {
    apiKey: recordKey.producerIds,
    version: 0,
    message: { brokerId, brokerEpoch, nextProducerId: start + BigInt(length) },
  };
  return decide([record], { throttleTimeMs: 0, errorCode: 0, producerIdStart: start, producerIdLen: length });
}
