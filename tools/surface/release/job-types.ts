/** The types that the last release exports. Only a new release changes this file. */

declare global {
  interface AbortSignal {
    readonly aborted: boolean;
  }
}

export interface JobCodec<Data> {
  encode(data: Data): Uint8Array | string;
  decode(value: Uint8Array): Data;
}

export interface JobQueueOptions<Data = unknown> {
  readonly brokers: string;
  readonly topic: string;
  readonly group?: string;
  readonly codec?: JobCodec<Data>;
  readonly properties?: Readonly<Record<string, string>>;
}

export interface AddOptions {
  readonly key?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly delayMs?: number;
  readonly timestampMs?: number;
}

export interface AddedJob {
  readonly partition: number;
  readonly offset: number;
}

export interface Job<Data = unknown> {
  readonly data: Data;
  readonly key: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly deliveryCount: number;
  readonly signal: AbortSignal;
}

export interface WorkOptions {
  readonly concurrency?: number;
  readonly closeTimeoutMs?: number;
  readonly timeoutMs?: number;
  readonly onFailed?: (error: Error, job: Pick<Job, 'partition' | 'offset' | 'deliveryCount'>) => void;
  readonly onLost?: (error: Error, job: Pick<Job, 'partition' | 'offset' | 'deliveryCount'>) => void;
}

export interface JobWorker extends AsyncDisposable {
  readonly ready: Promise<void>;
  readonly closed: Promise<void>;
  close(): Promise<void>;
}

export interface JobQueue<Data = unknown> extends AsyncDisposable {
  add(data: Data, options?: AddOptions): Promise<AddedJob>;
  work(handler: (job: Job<Data>) => unknown, options?: WorkOptions): JobWorker;
  close(): Promise<void>;
}
