/** The reader of a Fetch, the same for all its partitions. */
export interface FetchReader {
  readonly readCommitted: boolean;
  /** A follower's node id, or one of `readerId`. A tool that compares replicas may read any of them. */
  readonly replicaId: number;
  /** The follower's broker epoch, or -1 if it sends none. */
  readonly brokerEpoch: number;
  /** Set for clients that do not support fetching from followers (KIP-392). */
  readonly requiresLeader: boolean;
  /** The client hands control records to its application, as kafka-go and kafka-python before 2.1 do. */
  readonly exposesControlRecords: boolean;
  /** The consumer is another cluster's mirror, which also gets delayed records and their marks. */
  readonly isMirror?: boolean;
  /** The follower notices uncommitted records that a truncation has changed while their pages were in the socket. */
  readonly detectsOverwrites?: boolean;
  /** The consumer's rack (see `rackHash`) if it should fetch from a replica there, otherwise 0. */
  readonly rack: number;
}

/** Special replica IDs. Apache Kafka treats `mirror` as a consumer. */
export const readerId = { consumer: -1, comparer: -2, mirror: -4 } as const;

/** Consumers read only committed records. All other readers may read up to the log end offset. */
export function readsToLogEnd({ replicaId }: FetchReader): boolean {
  return replicaId !== readerId.consumer;
}

/** Whether the reader gets batches as they are stored, with the delayed records that consumers do not see. */
export function readsStored(reader: FetchReader): boolean {
  return readsToLogEnd(reader) || reader.isMirror === true;
}

export function isSameReader(a: FetchReader, b: FetchReader): boolean {
  return (
    a.readCommitted === b.readCommitted &&
    a.replicaId === b.replicaId &&
    a.brokerEpoch === b.brokerEpoch &&
    a.requiresLeader === b.requiresLeader &&
    a.exposesControlRecords === b.exposesControlRecords &&
    a.isMirror === b.isMirror &&
    a.detectsOverwrites === b.detectsOverwrites &&
    a.rack === b.rack
  );
}
