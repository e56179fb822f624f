/** The types that the last release exports. Only a new release changes this file. */

export type FaultEffect =
  | 'close-connection'
  | 'lose-response'
  | { readonly error: string | number }
  | { readonly delayMs: number };

export interface FaultRule {
  readonly api?: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly clientId?: string;
  readonly times?: number;
  readonly effect: FaultEffect;
}

export interface Fault extends Disposable {
  readonly id: number;
  readonly count: number;
  readonly triggered: Promise<void>;
  remove(): void;
}

export interface MoveOptions {
  readonly to?: number;
}

export interface ExpelOptions {
  readonly memberId?: string;
  readonly clientId?: string;
}

export interface Faults {
  add(rule: FaultRule): Fault;
  clear(): void;
  moveLeader(topic: string, partition: number, options?: MoveOptions): Promise<number>;
  moveCoordinator(group: string, options?: MoveOptions): Promise<number>;
  rebalance(group: string): Promise<void>;
  expel(group: string, options?: ExpelOptions): Promise<string>;
  fenceProducer(transactionalId: string): Promise<void>;
  isolate(nodeId: number): Promise<void>;
  heal(): Promise<void>;
}

export interface BrokerClock {
  now(): number;
  advance(ms: number): Promise<void>;
}
