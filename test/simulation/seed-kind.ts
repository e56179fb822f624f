/** What a run simulates. The same seed produces a different run for each kind. */
export interface SeedKind {
  /** Runs complete brokers with shards, and produces and consumes records. */
  readonly withData?: boolean;
  /** Enables transactions, on complete brokers with `withData` and otherwise in short scenarios (./scenarios). */
  readonly withTransactions?: boolean;
  /** With `withData`: most records are delayed. */
  readonly withDelays?: boolean;
  /** With `withData`: a share group consumes the records. */
  readonly withShares?: boolean;
  /** With `withData` and any of the above: the data topic is tiered to an unreliable bucket. */
  readonly withTier?: boolean;
  /** Alone or with `withData`: nodes monitor each other's hosts, which fail or only appear to. */
  readonly withHosts?: boolean;
  /** With `withData`, alone or with transactions: the files of replicas are removed or truncated. */
  readonly withDamage?: boolean;
  /** With `withData` and any of the above except `withHosts`: brokers move partitions between shards. */
  readonly withHandoffs?: boolean;
  /** With `withData`, alone or with handoffs: the cluster mirrors a topic from the model of a source (./mirror). */
  readonly withMirror?: boolean;
  /** With `withData`, alone or with transactions or handoffs: disks fill up and hang. */
  readonly withDisks?: boolean;
  /** Alone or with `withData`: bits are flipped in the files of stopped nodes. */
  readonly withFlips?: boolean;
  /** With `withData`, alone or with any workload or handoffs: many or all faults are slow flushes and power failures. */
  readonly withOutages?: boolean;
  /** With any other kind: all logs use write caching, and brokers have neither journals nor a flush quorum. */
  readonly withCaching?: boolean;
  /** With `withData`, alone or with handoffs: leaders truncate records that are still in a socket (./sendfile). */
  readonly withSendfile?: boolean;
  /** Alone: disks lose pages and files, and all nodes stop or crash together (./losses). */
  readonly withLosses?: boolean;
  /** Alone: nodes restart without losing anything, which must leave no warning about records (./losses). */
  readonly withRestarts?: boolean;
  /** Alone: the files of sleeping logs are changed while their node is down (./losses). */
  readonly withSummaries?: boolean;
  /** Alone: an operator changes the directories of stopped nodes (./operators). */
  readonly withOperators?: boolean;
  /** Alone: brokers miss the tombstones and markers of a compacted topic (./absences). */
  readonly withAbsences?: boolean;
}

/** The flags of ./run.ts. */
export const kindFlags: Readonly<Record<keyof SeedKind, string>> = {
  withData: 'data',
  withTransactions: 'transactions',
  withDelays: 'delays',
  withShares: 'shares',
  withTier: 'tiered',
  withHosts: 'hosts',
  withDamage: 'damage',
  withHandoffs: 'handoffs',
  withMirror: 'mirror',
  withDisks: 'disks',
  withFlips: 'flips',
  withOutages: 'durable',
  withCaching: 'caching',
  withSendfile: 'sendfile',
  withLosses: 'losses',
  withRestarts: 'restarts',
  withSummaries: 'summaries',
  withOperators: 'operators',
  withAbsences: 'absences',
};

export function flagsOf(kind: SeedKind): string[] {
  return Object.entries(kindFlags).flatMap(([key, flag]) => (kind[key as keyof SeedKind] === true ? `--${flag}` : []));
}
