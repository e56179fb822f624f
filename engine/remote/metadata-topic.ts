export interface MetadataTopicRecord {
  readonly partition: number;
  readonly offset: number;
  readonly value: Uint8Array | null;
}

export interface MetadataTopicShape {
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

/** Client access to `__remote_log_metadata`. Calls reject if the cluster does not respond. */
export interface MetadataTopic {
  /** 0 if the topic does not exist. */
  partitionCount(): Promise<number>;
  /** Succeeds if the topic already exists. */
  create(shape: MetadataTopicShape): Promise<void>;
  /** In the order of `partitions`. */
  offsets(partitions: readonly number[], at: 'earliest' | 'latest'): Promise<number[]>;
  /**
   * Waits a while for records at or after `positions`, one for each partition. Rejects if a position lies outside its
   * partition. One call at a time.
   */
  read(positions: readonly number[]): Promise<readonly MetadataTopicRecord[]>;
  /** Resolves with the offset of the last value when all in-sync replicas have it. */
  append(partition: number, values: readonly Uint8Array[]): Promise<number>;
  deleteBefore(partition: number, offset: number): Promise<void>;
  /** The last committed offset of `__cluster_metadata`, from the active controller. */
  committedImageOffset(): Promise<number>;
}
