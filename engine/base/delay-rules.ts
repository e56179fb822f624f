/** A topic's rules for delayed records. This is plain data, so it can be sent to background threads. */
export interface DelayRules {
  /** millrace.delayed.max.ms */
  readonly maxDelayMs: number;
  /** millrace.delayed.max.records */
  readonly maxRecords: number;
  /** Null unless it is a retry topic. */
  readonly retries: RetryRules | null;
}

/** At least one of the two fields is non-empty. */
export interface RetryRules {
  /** millrace.retry.pauses.ms */
  readonly pausesMs: readonly number[];
  /** errors.deadletterqueue.topic.name */
  readonly deadLetterTopic: string;
}
