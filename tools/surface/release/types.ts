/** The types that the last release exports. Only a new release changes this file. */
import type { BrokerClock, Faults } from './fault-types.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent';

export interface TopicOptions {
  readonly partitions?: number;
  readonly replicas?: number;
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
}

export type Topics = readonly string[] | Readonly<Record<string, TopicOptions>>;

export interface BrokerOptions {
  readonly topics?: Topics;
  readonly properties?: Readonly<Record<string, string | number | boolean>>;
  readonly port?: number;
  readonly directory?: string;
  readonly logLevel?: LogLevel;
}

export interface ClusterOptions extends BrokerOptions {
  readonly nodes?: number;
  readonly port?: number;
}

export interface NewRecord {
  readonly value: string | Uint8Array | null;
  readonly key?: string | Uint8Array | null;
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>>;
  readonly partition?: number;
  readonly timestampMs?: number;
}

export interface StoredRecord<T = string> {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: T | null;
  readonly value: T | null;
  readonly headers: Readonly<Record<string, T | null>>;
}

export interface WaitOptions {
  readonly timeoutMs?: number;
}

export interface ReadOptions extends WaitOptions {
  readonly count?: number;
  readonly partition?: number;
  readonly committed?: boolean;
}

export interface GroupOptions extends WaitOptions {
  readonly members?: number;
}

export interface ClusterNode {
  readonly id: number;
  readonly port: number;
  readonly address: string;
  readonly isRunning: boolean;
  readonly pid: number | undefined;
  stop(): Promise<void>;
  kill(): Promise<void>;
  start(): Promise<void>;
}

export interface Cluster extends AsyncDisposable, Disposable {
  readonly address: string;
  readonly clusterId: string;
  readonly nodes: readonly ClusterNode[];
  readonly faults: Faults;
  readonly clock: BrokerClock;
  createTopics(topics: Topics): Promise<void>;
  produce(topic: string, records: readonly (NewRecord | string)[]): Promise<void>;
  read(topic: string, options?: ReadOptions & { readonly as?: 'text' }): Promise<StoredRecord[]>;
  read(topic: string, options: ReadOptions & { readonly as: 'bytes' }): Promise<StoredRecord<Uint8Array>[]>;
  groupIsStable(group: string, options?: GroupOptions): Promise<void>;
  stop(): Promise<void>;
}

export interface Broker extends Cluster {
  readonly address: string;
  readonly port: number;
  readonly node: ClusterNode;
}
