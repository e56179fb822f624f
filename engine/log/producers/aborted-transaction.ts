import type { ProducerKey } from './producer-key.ts';

/** A transaction that was aborted in a segment, as read_committed consumers need it. */
export interface AbortedTransaction {
  readonly producerId: ProducerKey;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The log's last stable offset once this transaction was complete. */
  readonly lastStableOffset: number;
}
