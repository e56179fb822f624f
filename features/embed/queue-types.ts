/** The public types of `millrace/queue`. They have no imports, so that the package can ship them on their own. */

export interface QueueOptions {
  /** A comma-separated list of `host:port`. */
  readonly brokers: string;
  /** The share group. Its members share the records, and every group receives all records. */
  readonly group: string;
  readonly topics: readonly string[];
  /** How many records are locked at a time, 1 by default. All must be acknowledged before their lock expires. */
  readonly maxRecords?: number;
  /** Properties of Apache Kafka's clients: `client.id`, `security.protocol`, `ssl.…`, `sasl.…`, timeouts. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Called when acknowledgements arrive too late or their broker is unavailable. The records are redelivered. */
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
  /** Marks the record as processed. */
  accept(): void;
  /** Makes the record available for redelivery, unless it has reached the delivery limit. */
  release(): void;
  /** The record is never delivered again, and becomes a dead letter if the group has a topic for them. */
  reject(): void;
  /** Renews the acquisition lock. */
  renew(): void;
}

/** A share group member. `for await` yields records until the queue is closed. */
export interface Queue extends AsyncIterable<QueueRecord>, AsyncDisposable {
  /** Returns up to `maxRecords` records, or none if none arrive within `maxWaitMs` (default 1,000). */
  read(options?: { readonly maxWaitMs?: number }): Promise<QueueRecord[]>;
  /** Waits until the brokers have stored all acknowledgements. Rejects if any has failed since the last call. */
  commit(): Promise<void>;
  /** Sends the last acknowledgements, releases all other records and leaves the group. */
  close(): Promise<void>;
}
