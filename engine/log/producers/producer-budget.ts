/**
 * A thread's view of the node's producer state budget (docs/decisions/0060). The shard updates it once a second.
 * Without a shard, as in a backup, no producer counts as retrying.
 */
export class ProducerBudget {
  /** Monotonic time. Record timestamps cannot show which producers may retry, because clients choose them. */
  nowSeconds = 0;
  /** Producers that were last seen at or before this time no longer retry. */
  idleSeconds = 0;
  /** The node is so far over budget that partitions with many producers reject new ones. */
  isExhausted = false;
  /** The number of producers that were added since the memory was last measured. */
  addedCount = 0;
  evictedCount = 0;
  rejectedCount = 0;
}
