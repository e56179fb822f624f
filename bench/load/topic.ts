export interface Topic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
  /** Where the next record of each partition lies; 0 unless told. */
  readonly endOffsets?: readonly number[];
}
