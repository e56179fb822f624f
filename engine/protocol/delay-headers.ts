/** The headers of delayed records (docs/features/delayed-records.md). All values are text; times are milliseconds. */
export const delayHeader = {
  /** Set by producers: the delivery time since the Unix epoch. */
  deliverAt: 'millrace.deliver-at',
  /** Set by producers: the delay from when the broker accepts the record. */
  deliverAfter: 'millrace.deliver-after',
  /** Set on a delivered record: the original offset, as acknowledged to its producer, and the original timestamp. */
  sentOffset: 'millrace.sent-offset',
  sentTimestamp: 'millrace.sent-timestamp',
  /** Marks a record sent to a retry topic as not failed. It is delivered without delay, and its count is reset. */
  retryNow: 'millrace.retry.now',
  /** Set on a retry topic's dead letter: its position in the retry topic, as `topic/partition/offset`. */
  retryPlace: 'millrace.retry.place',
} as const;
