/**
 * What the logs of a thread know of the node's budget for producer state (docs/decisions/0060). The shard updates it
 * once a second. Without a shard no producer counts as retrying, as in a backup.
 */
export class ProducerBudget {
  /** Monotonic. Record timestamps cannot tell who may retry, because clients choose them. */
  nowSeconds = 0;
  /** Producers that were last seen at or before this time no longer retry. */
  idleSeconds = 0;
  /** The node is so far above its budget that crowded partitions refuse new producers. */
  isExhausted = false;
  /** Producers were added since the memory was last measured. */
  hasGrown = false;
  evictedCount = 0;
  refusedCount = 0;
}
