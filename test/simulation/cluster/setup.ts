import type { Voter } from '#engine/raft/types.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { DiskProfile } from '../world/machine-disk.ts';
import type { NetworkProfile } from '../world/network.ts';

/** The parameters of a run, such as quorum size, disk speed and file sizes. They are drawn from the seed. */
export interface Setup {
  /** All potential voters. */
  readonly voters: readonly number[];
  /** The initial voters. */
  readonly firstVoters: readonly number[];
  readonly observers: readonly number[];
  /** Dedicated controllers (`process.roles=controller`). Observers are broker-only nodes. */
  readonly controllersOnly: readonly number[];
  /** Whether the voter set is stored in the log (KIP-853) rather than in the configuration. */
  readonly dynamicVoters: boolean;
  /** The approximate interval at which an admin adds or removes a voter, or 0 for never. */
  readonly changeVotersEveryMs: number;
  readonly network: NetworkProfile;
  readonly disk: DiskProfile;
  readonly segmentBytes: number;
  readonly snapshotEveryBytes: number;
  readonly retentionBytes: number;
  readonly faultsMs: number;
  /** Values below 1 make faults and client pauses shorter and more frequent. */
  readonly timeScale: number;
  readonly changeEveryMs: number;
  /** The partition count of the data topic. With 0, the nodes have no shards. */
  readonly dataPartitions: number;
  /** The mean interval between leader changes on the data topic, or 0 for none. */
  readonly moveLeadersEveryMs: number;
  /** The maximum size of a metadata log fetch response. */
  readonly fetchMaxBytes: number;
  readonly dataSegmentBytes: number;
  /** The number of consumer groups that commit offsets for the data topic. */
  readonly groups: number;
  /** Whether the groups are streams groups. */
  readonly areStreams?: boolean;
  /** Partitions of `__consumer_offsets`. */
  readonly groupPartitions: number;
  /** Whether brokers auto-create `__consumer_offsets`. Otherwise it is created small enough for compaction to run. */
  readonly hasOwnOffsetsTopic: boolean;
  /** The number of transactional IDs that write to the data topic, and of `__transaction_state` partitions. */
  readonly transactions: number;
  /** Enables host monitoring (../hosts). With `hasEpisodes`, that module injects the faults, one at a time. */
  readonly hosts?: {
    readonly hasEpisodes: boolean;
    readonly sessionTimeoutMs: number;
    readonly heartbeatIntervalMs: number;
  };
  /** The files of one replica at a time are removed or truncated (../faults/damage.ts). */
  readonly hasDamage?: boolean;
  /** Bits are flipped in the files of stopped nodes (../faults/bit-flips.ts). */
  readonly hasFlips?: boolean;
  /**
   * Nodes close their logs when they stop, and know how they last stopped. Only every `fullCheckpointEvery`th checkpoint
   * includes more than the high watermarks.
   */
  readonly stops?: { readonly checkpointMs: number; readonly fullCheckpointEvery: number };
  /** Files may vanish under a running shard (../losses). */
  readonly losesFiles?: boolean;
  /** Disks fill up and hang (../faults/degraded-disks.ts). With `areOnlyFault`, availability is checked too. */
  readonly disks?: { readonly areOnlyFault: boolean };
  /** Brokers have several shards, which hand partitions to each other (../handoffs). */
  readonly handoffs?: { readonly everyMs: number; readonly isFaultless: boolean; readonly killsShards: boolean };
  /** Brokers have journals, loss markers and a flush quorum (../durability). Otherwise all their logs use write caching. */
  readonly hasFlushQuorum?: boolean;
  /** Nobody sets `min.insync.replicas` for the workload's topics or the internal ones. */
  readonly hasDefaultMinIsr?: boolean;
  /** The workload's topics are durable. */
  readonly isDurable?: boolean;
  /** The config that makes them so, if the brokers use write caching. */
  readonly durableConfig?: { readonly name: string; readonly value: string } | undefined;
  /** The share of slow flushes and power failures among the faults, if it is larger than that of any other kind. */
  readonly outages?: 'many' | 'only';
  /** A broker that announces neither that it counts flushes nor the default minimum ISR. */
  readonly olderBroker?: number;
  /** Whether a single shard's checkpoint requests are written to disk, as they always are with several shards. */
  readonly writesCheckpoints?: boolean;
  /** Broker properties. */
  readonly properties: ReadonlyMap<string, string>;
}

const shortTimeScale = 0.25;
export const clusterId = 'SimulatedClusterIdAAAA';
const quorumSizes = [1, 2, 3, 3, 3, 3, 4, 5, 5];

/** @param withData whether to run at least three complete brokers. */
export function drawSetup(random: SeededRandom, withData: boolean): Setup {
  const size = quorumSizes[random.below(quorumSizes.length)]!;
  const voters = Array.from({ length: size }, (_, index) => index + 1);
  const observerCount = Math.max(random.below(3), withData ? 3 - size : 0);
  const observers = Array.from({ length: observerCount }, (_, index) => size + 1 + index);
  const isSlowDisk = random.oneIn(4);
  const snapshotEveryBytes = random.oneIn(3) ? 1 << 20 : 2_000 + random.below(8_000);
  const setup = {
    voters,
    firstVoters: voters,
    observers,
    controllersOnly: [],
    dynamicVoters: random.oneIn(2),
    changeVotersEveryMs: 0,
    network: random.oneIn(4)
      ? { minDelayMs: 5, spreadDelayMs: 5 + random.below(80) }
      : { minDelayMs: 0.1, spreadDelayMs: 1 + random.below(10) },
    disk: {
      ...(isSlowDisk ? { operationMs: 2, syncMs: 5 + random.below(40) } : { operationMs: 0.1, syncMs: 0.5 }),
      replicaMs: withData ? [0, 20, 100][random.below(3)]! : 0,
    },
    segmentBytes: 1_000 + random.below(6_000),
    snapshotEveryBytes,
    retentionBytes: snapshotEveryBytes,
    faultsMs: 4_000 + random.below(12_000),
    timeScale: 1,
    changeEveryMs: 20 + random.below(200),
    fetchMaxBytes: 300 + random.below(20_000),
    dataSegmentBytes: 500 + random.below(4_000),
    dataPartitions: withData ? 1 + random.below(3) : 0,
    moveLeadersEveryMs: withData && !random.oneIn(4) ? 100 + random.below(500) : 0,
    groups: 0,
    groupPartitions: 0,
    hasOwnOffsetsTopic: false,
    transactions: 0,
    properties: new Map([
      ['replica.lag.time.max.ms', String(1_000 + random.below(4_000))],
      ['replica.fetch.wait.max.ms', String(50 + random.below(400))],
    ]),
  };
  const changed = setup.dynamicVoters && size > 1 && random.oneIn(2) ? withVoterChanges(setup, random) : setup;
  const inRoles = random.oneIn(3) ? withRoles(changed, random, withData ? 3 : 1) : changed;
  if (!withData) return inRoles;
  const whole = random.oneIn(3) ? withGroups(inRoles, random) : inRoles;
  if (random.oneIn(2)) return whole;
  const sleepy = new Map([
    ...whole.properties,
    [idleKey, String(100 + random.below(600))],
    // Retention deletes nothing in such a short run, but it opens and closes logs concurrently with recovery and sleep.
    ['log.initial.task.delay.ms', '0'],
    ['log.retention.check.interval.ms', '1000'],
  ]);
  return { ...whole, properties: sleepy };
}

const idleKey = 'millrace.partition.idle.ms';

/** Most of these runs enable sleep, and move leaders rarely enough for partitions to fall asleep. */
export function withDamage(plain: Setup, random: SeededRandom): Setup {
  const setup = { ...plain, properties: new Map([...plain.properties, ['millrace.scrub.interval.ms', '4000']]) };
  if (random.oneIn(4) || setup.transactions > 0) return { ...setup, hasDamage: true };
  const properties = new Map([...setup.properties, [idleKey, String(100 + random.below(200))]]);
  return {
    ...setup,
    hasDamage: true,
    properties,
    moveLeadersEveryMs: setup.moveLeadersEveryMs * 6,
    faultsMs: setup.faultsMs + 4_000,
  };
}

/** Whether non-empty partitions fall asleep within a run. Empty ones always do. */
export function hasIdleTimeout({ properties }: Setup): boolean {
  return properties.has(idleKey);
}

/** Draws mostly short runs of small clusters, so that many seeds finish quickly. Other seeds cover the quorum. */
export function drawTransactionSetup(random: SeededRandom): Setup {
  const setup = drawSetup(random, true);
  const transactions = 1 + random.below(3);
  const groupPartitions = 1 + random.below(2);
  const properties = new Map([
    ...setup.properties,
    ...topicProperties('offsets.topic', groupPartitions),
    ...topicProperties('transaction.state.log', groupPartitions),
    ['min.insync.replicas', '2'],
    ['transaction.state.log.min.isr', '2'],
    ['transaction.abort.timed.out.transaction.cleanup.interval.ms', '300'],
    ['log.cleaner.backoff.ms', '500'],
  ]);
  const own = { groups: 0, groupPartitions, transactions, properties };
  if (random.oneIn(5)) return { ...setup, ...own };
  const hasQuorum = random.oneIn(8);
  const voters = hasQuorum ? [1, 2, 3] : [1];
  return {
    ...setup,
    ...own,
    voters,
    firstVoters: voters,
    observers: hasQuorum ? [] : [2, 3],
    controllersOnly: [],
    dynamicVoters: false,
    changeVotersEveryMs: 0,
    faultsMs: 600 + random.below(1_400),
    timeScale: shortTimeScale,
    network: { minDelayMs: 0.1, spreadDelayMs: 1 + random.below(10), joinsWrites: true },
    changeEveryMs: 1_000,
    properties: new Map([...properties, ['replica.fetch.wait.max.ms', '500']]),
  };
}

function topicProperties(keys: string, partitions: number): [string, string][] {
  return [
    [`${keys}.num.partitions`, String(partitions)],
    [`${keys}.replication.factor`, '3'],
  ];
}

const streamsProperties = [
  ['group.streams.min.session.timeout.ms', '500'],
  ['group.streams.session.timeout.ms', '1500'],
  ['group.streams.min.heartbeat.interval.ms', '100'],
  ['group.streams.heartbeat.interval.ms', '300'],
  ['group.streams.assignment.interval.ms', '100'],
  ['group.streams.initial.rebalance.delay.ms', '200'],
  ['group.streams.num.standby.replicas', '1'],
  ['group.streams.num.warmup.replicas', '1'],
  ['group.streams.acceptable.recovery.lag', '0'],
] as const;

/** From this seed on, plain data runs have a streams group instead of other groups. */
export const firstStreamsSeed = 1_000_001;

export function drawStreamsSetup(random: SeededRandom): Setup {
  const setup = withGroups(drawSetup(random, true), random);
  return { ...setup, groups: 1, areStreams: true, properties: new Map([...setup.properties, ...streamsProperties]) };
}

export const tierProperties = new Map([
  ['remote.log.storage.system.enable', 'true'],
  ['remote.log.storage.manager.class.name', 'io.aiven.kafka.tieredstorage.RemoteStorageManager'],
  ['remote.log.manager.task.interval.ms', '200'],
  ['rlmm.config.remote.log.metadata.topic.num.partitions', '2'],
]);

export function withTiering(setup: Setup, random: SeededRandom): Setup {
  const properties = new Map([...setup.properties, ...tierProperties]);
  properties.set('follower.fetch.last.tiered.offset.enable', String(random.oneIn(2)));
  return { ...setup, properties, dataSegmentBytes: 400 + random.below(600) };
}

function withGroups(setup: Setup, random: SeededRandom): Setup {
  const groupPartitions = 1 + random.below(2);
  const properties = new Map([
    ...setup.properties,
    ['min.insync.replicas', '2'],
    ...topicProperties('offsets.topic', groupPartitions),
    ['group.min.session.timeout.ms', '500'],
    ['group.initial.rebalance.delay.ms', '200'],
    ['group.consumer.min.session.timeout.ms', '500'],
    ['group.consumer.session.timeout.ms', '1500'],
    ['group.consumer.min.heartbeat.interval.ms', '100'],
    ['group.consumer.heartbeat.interval.ms', '300'],
    ['group.consumer.assignment.interval.ms', '100'],
    ['log.cleaner.backoff.ms', '500'],
  ]);
  return { ...setup, groups: 1 + random.below(2), groupPartitions, hasOwnOffsetsTopic: random.oneIn(3), properties };
}

/** Turns some or all controllers into dedicated ones, and adds nodes if too few brokers remain. */
function withRoles(setup: Setup, random: SeededRandom, minBrokers: number): Setup {
  const { voters, observers } = setup;
  const isWhole = random.oneIn(2);
  const controllersOnly = voters.filter(() => isWhole || random.oneIn(2));
  const brokerCount = voters.length - controllersOnly.length + observers.length;
  const firstNew = voters.length + observers.length + 1;
  const more = Array.from({ length: Math.max(0, minBrokers - brokerCount) }, (_, index) => firstNew + index);
  return { ...setup, controllersOnly, observers: [...observers, ...more] };
}

/** Some controllers start as voters, and the others wait to be added. */
function withVoterChanges(setup: Setup, random: SeededRandom): Setup {
  const firstVoters = setup.voters.slice(0, 1 + random.below(setup.voters.length));
  return { ...setup, firstVoters, changeVotersEveryMs: 300 + random.below(2_000) };
}

export function directoryIdOf(nodeId: number): string {
  return `DirectoryIdOfNode${String(nodeId).padStart(3, '0')}AA`;
}

export function voterOf(nodeId: number): Voter {
  const endpoints = [{ name: 'CONTROLLER', host: `node${nodeId}`, port: 9093 }];
  return { id: nodeId, directoryId: directoryIdOf(nodeId), endpoints, minKraftVersion: 0, maxKraftVersion: 1 };
}
