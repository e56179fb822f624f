/** The interface through which a chaos run drives a client library. */
import type { SeenRecord, SendOutcome } from '../history.ts';

export interface LibraryOptions {
  /** `host:port` of every broker. */
  readonly brokers: readonly string[];
  readonly topic: string;
  readonly partitions: number;
  /** Reports a consumed record. `session` changes whenever the consumer may have rewound to an earlier offset. */
  seen(session: number, partition: number, record: SeenRecord): void;
  /** Reports an error that an application should never see unless data was lost. */
  surprised(by: 'producer' | 'consumer', what: string): void;
}

/** A producer, and a consumer that reads the topic from its beginning. */
export interface LibraryClient {
  /** Resolves when the library reports the record's outcome. Records are sent in call order. */
  send(partition: number, value: string): Promise<SendOutcome>;
  /** Called after the last send. Resolves when every send has an outcome. */
  flush(): Promise<void>;
  /** Closes the consumer. Sends that are still pending get an unknown outcome. */
  close(): Promise<void>;
}

export interface Library {
  /** Whether each partition is limited to one record in flight. */
  readonly isOneAtATime: boolean;
  open(place: LibraryOptions): LibraryClient;
}
