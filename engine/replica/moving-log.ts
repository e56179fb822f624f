/** The copy of a partition's log that is made in another directory. */
export interface MovingLog {
  readonly logStartOffset: number;
  /** The log that is being copied was cut. */
  cut(): void;
}
