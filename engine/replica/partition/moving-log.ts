/** The future log of a log directory move. */
export interface MovingLog {
  readonly logStartOffset: number;
  /** The current log was truncated. */
  onTruncated(): void;
}
