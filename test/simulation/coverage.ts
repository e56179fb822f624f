/** The names of all events that a run counts. Listing them up front reveals those that never occur. */
export const rarePaths = [
  'election',
  'pre-vote refused',
  'vote refused',
  'candidate without a majority',
  'leader without a majority resigns',
  'leader hands over',
  'truncation',
  'deposed with uncommitted records',
  'snapshot written',
  'snapshot installed',
  'old log removed',
  'leader starts again',
  'write in doubt at a power failure',
  'log shorter after a restart',
  'node ends at a disk fault',
  'connection reset',
  'change refused by a node that does not lead',
  'change without a response',
  'change acknowledged',
  'broker fenced',
  'broker registered again',
  'voter added',
  'voter removed',
  'leader voted out',
  'voters stay: busy',
  'controllers that are no brokers',
] as const;

/** Events that occur only with complete brokers. */
export const dataPaths = [
  'produce acknowledged',
  'produce without a response',
  'produce refused: NOT_ENOUGH_REPLICAS',
  'produce refused: NOT_LEADER_OR_FOLLOWER',
  'an ISR shrinks',
  'an ISR grows',
  'an ISR of one',
  'an eligible leader outside of the ISR',
  'another leader',
  'nobody leads',
  'an unclean election',
  'a replica is truncated',
] as const;

/** Events that occur only in seeds with consumer groups. */
export const groupPaths = [
  'a coordinator has read its groups',
  'a coordinator moves while a group is rebalanced',
  'a classic member of a migrating group has its assignment',
  'a commit is refused as fenced',
  'a member has its assignment',
  'a member of the consumer protocol has its assignment',
  'a member restarts while it gives partitions up',
  'a member times out',
  'a static member is replaced in its generation',
  'offsets are committed',
  'offsets are compacted',
] as const;

/** Events that occur only in seeds with transactions. */
export const transactionPaths = [
  'a commit is in doubt',
  'a producer is fenced',
  'a transaction is aborted by its client',
  'a transaction is committed',
] as const;

export class Coverage {
  readonly #counts = new Map<string, number>();

  count(name: string, times = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + times);
  }

  of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  add(other: Coverage): void {
    for (const [name, times] of other.#counts) this.count(name, times);
  }

  /** Returns the names that never occurred. */
  missing(names: readonly string[]): string[] {
    return names.filter((name) => this.of(name) === 0);
  }

  table(): string {
    const rows = [...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1));
    return rows.map(([name, times]) => `${String(times).padStart(9)}  ${name}`).join('\n');
  }
}
