/** What programs see of `millrace/queue`. These types need no others, so that the package can hold them alone. */

export interface QueueOptions {
  /** `host:port`, or several with commas between them. */
  readonly brokers: string;
  /** The share group. Its members share the records; each other group gets all of them again. */
  readonly group: string;
  readonly topics: readonly string[];
  /** How many records are locked at a time, 1 by default. All of them must be done before their lock ends. */
  readonly maxRecords?: number;
  /** Properties of Apache Kafka's clients: `client.id`, `security.protocol`, `ssl.…`, `sasl.…`, timeouts. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Told when acknowledgements came too late, or their broker is gone. The records are delivered again. */
  readonly onLost?: (error: Error) => void;
}

/** A record that no other member of the group gets while its lock lasts. */
export interface QueueRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  /** 1 at the first delivery. */
  readonly deliveryCount: number;
  /** The record is done. */
  accept(): void;
  /** The record is to be delivered again, unless this was its last delivery. */
  release(): void;
  /** The record is never delivered again, and becomes a dead letter if the group has a topic for them. */
  reject(): void;
  /** The time of the lock restarts. */
  renew(): void;
}

/** One member of a share group. `for await` gives one record after the other, until the queue is closed. */
export interface Queue extends AsyncIterable<QueueRecord>, AsyncDisposable {
  /** Up to `maxRecords` records; none if none came within `maxWaitMs`, 1,000 by default. */
  read(options?: { readonly maxWaitMs?: number }): Promise<QueueRecord[]>;
  /** Waits until brokers have stored all acknowledgements. Rejects if one since the last call did not count. */
  commit(): Promise<void>;
  /** Sends the last acknowledgements, releases all other records and leaves the group. */
  close(): Promise<void>;
}
