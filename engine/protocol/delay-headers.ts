/** The headers of delayed records (docs/features/delayed-records.md). All values are text; times are milliseconds. */
export const delayHeader = {
  /** From producers: a time since 1970. */
  deliverAt: 'millrace.deliver-at',
  /** From producers: a pause, counted from when the broker takes the record. */
  deliverAfter: 'millrace.deliver-after',
  /** On a delivered record: the offset that its producer was told, and the timestamp that it had there. */
  sentOffset: 'millrace.sent-offset',
  sentTimestamp: 'millrace.sent-timestamp',
  /** To a retry topic: the record has not failed. It comes without a pause, and its count begins again. */
  retryNow: 'millrace.retry.now',
  /** On a dead letter of a retry topic: where it lay there, as `topic/partition/offset`. */
  retryPlace: 'millrace.retry.place',
} as const;
