/** The types of `broker.faults` and `broker.clock`. */

export type FaultEffect =
  /** The request is not carried out, and its connection is closed. */
  | 'close-connection'
  /** The request is carried out, and then its connection is closed without a response. */
  | 'lose-response'
  /** The matching parts of the request fail with this Kafka error, such as `'NOT_LEADER_OR_FOLLOWER'` or 6. */
  | { readonly error: string | number }
  /** The request is carried out after this time. */
  | { readonly delayMs: number };

/** A request matches if it matches every specified field. */
export interface FaultRule {
  /** The name in Kafka's protocol, such as `'Produce'`, `'Fetch'` or `'OffsetCommit'`. */
  readonly api?: string;
  readonly topic?: string;
  /** Needs `topic`. */
  readonly partition?: number;
  readonly group?: string;
  readonly clientId?: string;
  /** The number of requests to affect across all nodes. By default, the rule applies until it is removed. */
  readonly times?: number;
  readonly effect: FaultEffect;
}

export interface Fault extends Disposable {
  readonly id: number;
  /** The number of requests that the rule has affected. */
  readonly count: number;
  /**
   * Resolves once the rule has affected a request. Rejects if the rule is removed first, or 30 s after this property is
   * read.
   */
  readonly triggered: Promise<void>;
  remove(): void;
}

export interface MoveOptions {
  /** The id of a node in the ISR. Default: the next one. */
  readonly to?: number;
}

export interface ExpelOptions {
  readonly memberId?: string;
  readonly clientId?: string;
}

export interface Faults {
  /** The rule applies to every request that is sent after this call. Throws a RangeError that names an invalid field. */
  add(rule: FaultRule): Fault;
  /** Removes all rules. */
  clear(): void;
  /** Resolves to the new leader's id when all nodes know it. */
  moveLeader(topic: string, partition: number, options?: MoveOptions): Promise<number>;
  /** Resolves to the new coordinator's id when all nodes know it. */
  moveCoordinator(group: string, options?: MoveOptions): Promise<number>;
  /** Triggers a consumer group rebalance. Use `groupIsStable` to wait for it to finish. */
  rebalance(group: string): Promise<void>;
  /** Removes a member from its group, as if its session had expired; by default the first. Resolves to its id. */
  expel(group: string, options?: ExpelOptions): Promise<string>;
  /** Fences the producer, and aborts its open transaction. */
  fenceProducer(transactionalId: string): Promise<void>;
  /** Cuts a node off from the others, but not from clients. Resolves when a majority, if there is one, has fenced it. */
  isolate(nodeId: number): Promise<void>;
  /** Reconnects all nodes. Resolves when they know each other again. */
  heal(): Promise<void>;
}

export interface BrokerClock {
  /** The brokers' time of day, in milliseconds since 1970. */
  now(): number;
  /**
   * Advances the clock for delayed records, retries, share locks, retention and transaction timeouts, and resolves once
   * they have fired. Client sessions do not expire.
   */
  advance(ms: number): Promise<void>;
}
