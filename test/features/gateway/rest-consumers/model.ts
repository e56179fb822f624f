/**
 * A reference model of Java's KafkaConsumer with the classic protocol, as the only member of its group. It departs from
 * Java only where docs/features/rest-proxy.md says so. Partitions have names such as `topic/0`.
 */

export interface LogRange {
  readonly start: number;
  end: number;
}

export type ResetPolicy = 'earliest' | 'latest';
/** `committed` and the reset policies are looked up by the next read. */
export type Position = number | ResetPolicy | 'committed';

export const topicOf = (partition: string): string => partition.split('/')[0]!;

/** The methods that return a boolean return false where Java throws IllegalStateException. */
export class ModelConsumer {
  readonly policy: ResetPolicy;
  readonly isAutoCommitted: boolean;
  readonly positions = new Map<string, Position>();
  /** The topics that the subscription selects; null without one. */
  private selected: readonly string[] | null = null;
  private joinedWith: readonly string[] | null = null;
  private isPattern = false;
  /** Where Java fails, the proxy lets a consumer read after an empty list of topics or partitions. */
  private hasEmptyList = false;
  private readonly logs: ReadonlyMap<string, LogRange>;
  private readonly committed: Map<string, number>;

  constructor(
    group: { readonly logs: ReadonlyMap<string, LogRange>; readonly committed: Map<string, number> },
    policy: ResetPolicy,
    isAutoCommitted: boolean,
  ) {
    this.logs = group.logs;
    this.committed = group.committed;
    this.policy = policy;
    this.isAutoCommitted = isAutoCommitted;
  }

  get isSubscribed(): boolean {
    return this.selected !== null;
  }

  get mustJoin(): boolean {
    return this.selected?.join() !== this.joinedWith?.join();
  }

  /** Null while a pattern has not been matched against the topics. */
  get subscription(): readonly string[] | null {
    return this.isPattern && this.mustJoin ? null : (this.selected ?? []);
  }

  subscribe(topics: readonly string[], isPattern: boolean): boolean {
    if (topics.length === 0) return this.unsubscribe(true);
    if (!this.isSubscribed && this.positions.size > 0) return false;
    this.selected = [...new Set(topics)].sort();
    this.isPattern = isPattern;
    return true;
  }

  assign(partitions: readonly string[]): boolean {
    if (partitions.length === 0) return this.unsubscribe(true);
    if (this.isSubscribed) return false;
    this.autoCommit();
    for (const each of this.positions.keys()) if (!partitions.includes(each)) this.positions.delete(each);
    for (const each of partitions) if (!this.positions.has(each)) this.positions.set(each, 'committed');
    return true;
  }

  /** Closing has the same effects. */
  unsubscribe(isByEmptyList = false): boolean {
    this.hasEmptyList = isByEmptyList;
    this.autoCommit();
    this.positions.clear();
    this.selected = null;
    this.joinedWith = null;
    return true;
  }

  /** The seeks before the first partition that is not assigned take effect. */
  seek(partitions: readonly string[], to: (partition: string) => Position): boolean {
    for (const each of partitions.length === 0 ? this.positions.keys() : partitions) {
      if (!this.positions.has(each)) return false;
      this.positions.set(each, to(each));
    }
    return true;
  }

  commit(): void {
    for (const [partition, position] of this.positions)
      if (typeof position === 'number') this.committed.set(partition, position);
  }

  /** What a read does before it fetches. Afterwards, each position is an offset or `latest`. */
  poll(): boolean {
    if (!this.isSubscribed && this.positions.size === 0) return this.hasEmptyList;
    if (this.mustJoin) this.join(this.selected!);
    for (const [partition, position] of this.positions) {
      const { start, end } = this.logs.get(partition)!;
      let next = position === 'committed' ? (this.committed.get(partition) ?? this.policy) : position;
      if (typeof next === 'number' && (next < start || next > end)) next = this.policy;
      this.positions.set(partition, next === 'earliest' ? start : next);
    }
    return true;
  }

  /** An eager rebalance revokes all partitions, even those that the member gets again. */
  private join(topics: readonly string[]): void {
    this.autoCommit();
    this.positions.clear();
    for (const each of this.logs.keys()) if (topics.includes(topicOf(each))) this.positions.set(each, 'committed');
    this.joinedWith = topics;
  }

  private autoCommit(): void {
    if (this.isAutoCommitted) this.commit();
  }
}
