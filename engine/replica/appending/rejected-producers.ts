import type { Clock } from '../../base/clock.ts';
import { refusedProducerLimits } from '../../base/partition-limits.ts';
import { isSequenceAfter } from '../../log/producers/producer-entry.ts';
import { type ProducerKey, readProducerKey } from '../../log/producers/producer-key.ts';
import type { ProducerState } from '../../log/producers/producer-state.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import { errorCode, isRetriable } from '../../protocol/errors.ts';
import { batchBaseSequence, batchProducerEpoch } from '../../protocol/records/batch-view.ts';
import type { Append } from './append.ts';

interface RejectedBatch {
  readonly epoch: number;
  readonly sequence: number;
  /** Monotonic. */
  readonly refusedMs: number;
}

/**
 * New producers of a partition whose first batch was rejected and will be retried. The log accepts any sequence number
 * from an unknown producer. Without this class it would accept a later batch that was already in flight, and then
 * reject the retried one as out of order. Clients treat that as delivered, so the records would be lost.
 */
export class RejectedProducers {
  /** By producer ID, oldest rejection first. */
  private readonly batches = new Map<ProducerKey, RejectedBatch>();
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get hasAny(): boolean {
    const nowMs = this.clock.monotonicMs();
    return this.batches.values().some((batch) => !isExpired(batch, nowMs));
  }

  /** A batch was refused with `code`. `known`: the producers of the partition's log, null while the log is not open. */
  refused({ bytes, from, length }: Append, code: number, known: Readonly<ProducerState> | null): void {
    if (length < batchHeaderBytes || !willClientRetry(code)) return;
    const producerId = readProducerKey(bytes, from + batchLayout.producerId);
    if (producerId < 0 || known?.entryOf(producerId) !== undefined) return;
    const epoch = batchProducerEpoch(bytes, from);
    const sequence = batchBaseSequence(bytes, from);
    const nowMs = this.clock.monotonicMs();
    const earlier = this.batches.get(producerId);
    const isLater = earlier !== undefined && earlier.epoch === epoch && isSequenceAfter(sequence, earlier.sequence);
    if (isLater && !isExpired(earlier, nowMs)) return;
    this.batches.delete(producerId);
    this.batches.set(producerId, { epoch, sequence, refusedMs: nowMs });
    if (this.batches.size <= refusedProducerLimits.perPartition) return;
    for (const oldest of this.batches.keys()) {
      this.batches.delete(oldest);
      return;
    }
  }

  /** Whether a batch must wait until its producer has retried an earlier, rejected batch. */
  holdsBack({ bytes, from }: Append, known: Readonly<ProducerState>): boolean {
    if (this.batches.size === 0) return false;
    const producerId = readProducerKey(bytes, from + batchLayout.producerId);
    const earlier = this.batches.get(producerId);
    if (earlier === undefined) return false;
    const isNew = known.entryOf(producerId) === undefined && batchProducerEpoch(bytes, from) === earlier.epoch;
    const isLater = isNew && isSequenceAfter(batchBaseSequence(bytes, from), earlier.sequence);
    if (isLater && !isExpired(earlier, this.clock.monotonicMs())) return true;
    this.batches.delete(producerId);
    return false;
  }
}

/**
 * Whether a new producer's earlier batch may have been lost or rejected by a shard that died. A broker's restart ends
 * the connection with all later batches, but the connections of other shards survive that of a shard.
 */
export function mayOvertakeLostBatch(
  { mayFollowLostBatch, bytes, from }: Append,
  known: Readonly<ProducerState>,
): boolean {
  if (!mayFollowLostBatch || batchBaseSequence(bytes, from) <= 0) return false;
  const producerId = readProducerKey(bytes, from + batchLayout.producerId);
  return producerId >= 0 && known.entryOf(producerId) === undefined;
}

/** Clients split a batch that is too large into smaller ones, which begin with the same sequence number. */
function willClientRetry(code: number): boolean {
  return isRetriable(code) || code === errorCode.MESSAGE_TOO_LARGE;
}

function isExpired({ refusedMs }: RejectedBatch, nowMs: number): boolean {
  return nowMs - refusedMs > refusedProducerLimits.rememberedMs;
}
