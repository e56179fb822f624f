/** The responses to batches that the producer state does not accept. */

import type { ProducerVerdict } from '../../log/producers/producer-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';

export const tooManyProducers: ProduceDetail = {
  message: 'The partition has too many recent producers. Reuse producers, or raise millrace.producer.state.bytes.',
  recordErrors: [],
};

export const uncertainProducer: ProduceDetail = {
  message:
    "The producer's state is uncertain until a corrupt batch is repaired or given up. `millrace scrub status` shows it.",
  recordErrors: [],
};

export const verdictCode: Readonly<Record<Exclude<ProducerVerdict, 'ok' | 'duplicate'>, number>> = {
  'out-of-order-sequence-number': errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  'invalid-producer-epoch': errorCode.INVALID_PRODUCER_EPOCH,
  // All clients retry this error.
  'too-many-producers': errorCode.NOT_ENOUGH_REPLICAS,
  'invalid-txn-state': errorCode.INVALID_TXN_STATE,
  'transaction-coordinator-fenced': errorCode.TRANSACTION_COORDINATOR_FENCED,
};
