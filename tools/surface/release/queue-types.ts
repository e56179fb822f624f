/** The types that the last release exports. Only a new release changes this file. */

export interface QueueOptions {
  readonly brokers: string;
  readonly group: string;
  readonly topics: readonly string[];
  readonly maxRecords?: number;
  readonly properties?: Readonly<Record<string, string>>;
  readonly onLost?: (error: Error) => void;
}

export interface QueueRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  readonly deliveryCount: number;
  accept(): void;
  release(): void;
  reject(): void;
  renew(): void;
}

export interface Queue extends AsyncIterable<QueueRecord>, AsyncDisposable {
  read(options?: { readonly maxWaitMs?: number }): Promise<QueueRecord[]>;
  commit(): Promise<void>;
  close(): Promise<void>;
}
