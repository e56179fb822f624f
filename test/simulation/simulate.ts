import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { remoteMetadataTopic } from '#engine/remote/metadata-records.ts';
import type { SeededRandom } from '../support/samples/seeded-random.ts';
import { AbsenceSimulation } from './absences/absence-simulation.ts';
import { checkReplicas, haveSameEndOffsets } from './checkers/replicas-agree.ts';
import { Cluster } from './cluster/cluster.ts';
import {
  drawSetup,
  drawStreamsSetup,
  drawTransactionSetup,
  firstStreamsSeed,
  hasIdleTimeout,
  type Setup,
  withDamage,
  withTiering,
} from './cluster/setup.ts';
import type { Coverage } from './coverage.ts';
import { durableConfigs, minIsrConfigs, withDurability } from './durability/durable-setup.ts';
import { BitFlips } from './faults/bit-flips.ts';
import { Damage } from './faults/damage.ts';
import { DegradedDisks, withDegradedDisks } from './faults/degraded-disks.ts';
import { drawPlan, type Fault, schedulePlan } from './faults/plan.ts';
import { OffsetListing } from './handoffs/offset-listing.ts';
import { keepRecreating } from './handoffs/recreated-topic.ts';
import { SlotMoves, withHandoffs } from './handoffs/slot-moves.ts';
import { drawHostSetup, Hosts } from './hosts/hosts.ts';
import { LossSimulation } from './losses/loss-simulation.ts';
import { RestartSimulation } from './losses/restart-simulation.ts';
import { SummarySimulation } from './losses/summary-simulation.ts';
import { MirrorSimulation } from './mirror/mirror-simulation.ts';
import { OperatorSimulation } from './operators/operator-simulation.ts';
import { Scenario } from './scenarios/scenario.ts';
import type { SeedKind } from './seed-kind.ts';
import { SlowFollowers, sendAllFromFiles, withSendfile } from './sendfile/slow-followers.ts';
import { Tiering, tieredConfigs } from './tier/tiering.ts';
import { AdminClient } from './workload/admin-client.ts';
import { transactionWorldOf } from './workload/cluster-transactions.ts';
import { DataClient } from './workload/data-client.ts';
import { DelayedRecords, delayedConfigs } from './workload/delayed-records.ts';
import { Groups } from './workload/groups.ts';
import { IdlePeriods } from './workload/idle-periods.ts';
import { drawShareSetup, Queues } from './workload/queues.ts';
import { PartitionMoves } from './workload/reassignments.ts';
import { dataTopic, Records, topicOf, uncleanWanted } from './workload/records.ts';
import { TopicChanges } from './workload/topic-changes.ts';
import { Transactions } from './workload/transactions.ts';
import { VoterChanges } from './workload/voter-changes.ts';
import { World } from './world/world.ts';

/** A segment must be able to hold the metadata record of a group with all its members. */
const largestGroupBytes = 2_000;

/** Long enough for all requests from terminated clients to complete. */
const settlingMs = 1_000;

/** The cluster must recover within this much simulated time after the last fault. */
const healingMs = 60_000;

export interface SimulationOptions extends SeedKind {
  readonly seed: number;
  /** Numbers of faults that are left out. */
  readonly without?: ReadonlySet<number>;
  readonly echo?: (line: string) => void;
}

export interface SimulationResult {
  readonly seed: number;
  readonly kind: SeedKind;
  /** Null if every invariant held. */
  readonly failure: unknown;
  readonly plan: readonly Fault[];
  readonly coverage: Coverage;
  readonly events: number;
  readonly simulatedMs: number;
  /** A checksum of the trace, which is always the same for a given seed. */
  readonly sum: string;
  readonly lastLines: readonly string[];
}

/** The currently running world, which receives unhandled rejections. */
let running: World | null = null;

/** Returns the setup that a seed generates. */
export function setupOf(seed: number, withData: boolean): Setup {
  return setupFrom(new World(seed, null).chance(), { seed, withData });
}

function setupFrom(random: SeededRandom, options: SimulationOptions): Setup {
  const { withData = false, withTransactions, withDelays, withShares } = options;
  if (options.withHosts === true) return drawHostSetup(random, withData);
  if (withShares === true) return drawShareSetup(random);
  if (withDelays === true) return { ...drawSetup(random, true), groups: 0 };
  if (withTransactions === true) return drawTransactionSetup(random);
  return withData && options.seed >= firstStreamsSeed ? drawStreamsSetup(random) : drawSetup(random, withData);
}

function simulationOf(world: World, options: SimulationOptions) {
  if (options.withLosses === true) return new LossSimulation(world, options);
  if (options.withRestarts === true) return new RestartSimulation(world, options);
  if (options.withSummaries === true) return new SummarySimulation(world, options);
  if (options.withAbsences === true) return new AbsenceSimulation(world, options);
  if (options.withOperators === true) return new OperatorSimulation(world, options);
  if (options.withTransactions === true && options.withData !== true) return new Scenario(world);
  return new (options.withMirror === true ? MirrorSimulation : Simulation)(world, options);
}

/** Runs one seed: a phase with faults, followed by a calm phase in which the cluster must recover. */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const world = new World(options.seed, options.echo ?? null);
  running = world;
  using _limits = options.withSendfile === true ? sendAllFromFiles() : undefined;
  const simulation = simulationOf(world, options);
  let failure: unknown = null;
  try {
    await simulation.run();
  } catch (error) {
    failure = error;
  }
  running = null;
  if (simulation instanceof Simulation) world.coverage.count('connection reset', simulation.cluster.network.resets);
  return {
    seed: options.seed,
    kind: options,
    failure,
    plan: 'plan' in simulation ? simulation.plan : [],
    coverage: world.coverage,
    events: world.scheduler.events,
    simulatedMs: world.scheduler.nowMs,
    sum: world.trace.sum,
    lastLines: world.trace.last(40),
  };
}

/** Handles the process's `unhandledRejection`. @returns whether a simulation was running. */
export function failRunning(error: unknown): boolean {
  if (running === null) return false;
  running.fail(error);
  return true;
}

class Simulation {
  readonly cluster: Cluster;
  readonly plan: readonly Fault[];
  readonly #world: World;
  readonly #options: SimulationOptions;
  readonly #client: AdminClient;
  /** Once set, metadata changes and produce requests stop. */
  #isQuiet = false;
  readonly #changes: TopicChanges;
  readonly #records: Records | DelayedRecords | null;
  readonly #groups: Groups;
  readonly #transactions: Transactions;
  readonly #voterChanges: VoterChanges;
  readonly #tiering: Tiering | undefined;
  #idlePeriods: IdlePeriods | undefined;
  /** Once set, consumers stop as well. */
  #isSilent = false;

  constructor(world: World, options: SimulationOptions) {
    this.#world = world;
    this.#options = options;
    const plain = setupFrom(world.chance(), options);
    const durable = withDurability(plain, world, options);
    const drawn = options.withDamage === true ? withDamage(durable, world.chance()) : durable;
    const tiered = options.withTier === true ? withTiering(drawn, world.chance()) : drawn;
    const flipping = options.withFlips === true ? { ...tiered, hasFlips: true } : tiered;
    const sharded = options.withHandoffs === true ? withHandoffs(flipping, world.chance()) : flipping;
    const sending = options.withSendfile === true ? withSendfile(sharded, world.chance()) : sharded;
    const sick = options.withDisks === true ? withDegradedDisks(sending, world.chance()) : sending;
    const setup = options.withFlips === true ? { ...sick, faultsMs: 2 * sick.faultsMs } : sick;
    if (setup.controllersOnly.length > 0) world.coverage.count('controllers that are no brokers');
    const hasNoPlan =
      (setup.hasFlips === true && setup.dataPartitions > 0) ||
      setup.disks?.areOnlyFault === true ||
      setup.hosts?.hasEpisodes === true ||
      setup.handoffs?.isFaultless === true;
    this.plan = hasNoPlan ? [] : drawPlan(world.chance(), setup);
    this.cluster = new Cluster(setup, world);
    world.expectsIntactBatches = options.withSendfile === true;
    if (setup.hosts !== undefined) world.hosts = new Hosts(this.cluster, world.chance());
    if (setup.hasFlips === true) world.flips = new BitFlips(this.cluster, world.chance());
    if (setup.hasDamage === true) world.damage = new Damage(this.cluster, world.chance());
    if (setup.handoffs !== undefined) world.handoffs = new SlotMoves(this.cluster, world.chance());
    this.#client = new AdminClient(this.cluster);
    this.#changes = new TopicChanges(this.cluster, this.#client, world.chance());
    this.cluster.nudge = () => this.#changes.act();
    const { dataPartitions } = setup;
    const hasTrueClocks = this.plan.every(({ kind }) => kind !== 'clock jump');
    if (dataPartitions === 0 || setup.transactions > 0) this.#records = null;
    else if (options.withShares === true) this.#records = new Queues(this.cluster, this.#client, world.chance());
    else if (options.withDelays === true)
      this.#records = new DelayedRecords(this.cluster, world.chance(), hasTrueClocks);
    else this.#records = new Records(this.cluster, new DataClient(this.cluster), world.chance(), dataPartitions);
    this.#voterChanges = new VoterChanges(this.cluster, world.chance());
    this.#groups = new Groups(this.cluster, this.#client);
    this.#transactions = new Transactions(transactionWorldOf(this.cluster, this.#client));
    if (options.withTier !== true) return;
    // With write caching, a power failure loses acknowledged records if another replica is down at the same time.
    const mayLose = setup.isDurable !== true && this.plan.some(({ kind }) => kind === 'power failure');
    const mayKill = !mayLose && setup.handoffs?.isFaultless !== true;
    this.#tiering = new Tiering(this.cluster, this.#client, world.chance(), mayKill);
    world.tier = this.#tiering.world;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    const { scheduler, trace } = this.#world;
    await cluster.format();
    cluster.start();
    const look = (): void => cluster.look();
    // A power failure of all nodes before the first record would only use up the time of the run.
    if (this.#options.withOutages === true) {
      this.#createDataTopic();
      await scheduler.run(healingMs, look, () => cluster.hasTopic);
    }
    schedulePlan(cluster, this.plan, this.#options.without);
    this.#world.hosts?.start();
    this.#world.damage?.start();
    this.#world.flips?.start();
    this.#world.handoffs?.start();
    if (cluster.setup.handoffs !== undefined) keepRecreating(cluster, this.#client, this.#world.chance());
    if (cluster.setup.disks !== undefined) new DegradedDisks(cluster, this.#world.chance()).start();
    if (this.#options.withSendfile === true) new SlowFollowers(cluster, this.#client, this.#world.chance()).start();
    this.#scheduleChanges();
    this.#scheduleVoterChanges();
    this.#scheduleLeaderMoves();
    this.#groups.start();
    this.#transactions.start();
    const isPlain = this.#options.withShares !== true && this.#records instanceof Records;
    this.#tiering?.start(isPlain ? (this.#records as Records) : null, this.#options.withDelays !== true);
    if (hasIdleTimeout(cluster.setup)) this.#beginIdlePeriods();
    if (cluster.setup.handoffs !== undefined) this.#listOffsets();
    await scheduler.run(scheduler.nowMs + cluster.setup.faultsMs, look);
    trace.note('calm from here on');
    this.#world.isCalm = true;
    cluster.heal();
    await this.#world.damage?.repair(look);
    this.#groups.calm();
    this.#transactions.calm();
    const endMs = scheduler.nowMs + healingMs;
    // Keep running to catch delayed effects of the faults.
    await scheduler.run(scheduler.nowMs + 2_000 * cluster.setup.timeScale, look);
    const before = this.#changes.acknowledged;
    const records = this.#records;
    const recordsBefore = records?.acknowledged ?? -1;
    const isUsable = (): boolean =>
      this.#changes.acknowledged > before && (records === null || records.acknowledged > recordsBefore);
    const groups = this.#groups;
    const transactions = this.#transactions;
    const isStable = (): boolean => groups.isStable && transactions.isStable;
    await scheduler.run(endMs, look, () => isStable() && isUsable() && cluster.isWhole);
    if (!groups.isStable) throw new Error(`no stable groups within ${healingMs} ms of calm: ${groups.whatIsAmiss()}`);
    if (!transactions.isStable)
      throw new Error(`no commits within ${healingMs} ms of calm: ${this.#describeProblems()}`);
    if (isUsable() && records !== null) await this.#readAgain(records, look);
    if (isUsable() && cluster.setup.transactions > 0) await this.#readTransactions(look);
    this.#finish(isUsable());
    await this.#tiering?.finish(look);
    this.#isSilent = true;
    if (this.#world.handoffs !== undefined) this.#world.handoffs.movesOnlySleeping = true;
    // The tier keeps its partitions open.
    if (isPlain && this.#tiering === undefined) await this.#idlePeriods?.check(records as Records, look);
  }

  #listOffsets(): void {
    const mayList = (index: number): boolean => !this.#isQuiet && this.#idlePeriods?.isIdle(index) !== true;
    new OffsetListing(this.cluster, this.#world.chance(), mayList).start();
  }

  #beginIdlePeriods(): void {
    const naps = new IdlePeriods(this.cluster, this.#world.chance());
    this.#idlePeriods = naps;
    if (this.#records instanceof Records) this.#records.isLeftAlone = (index) => naps.isIdle(index);
    naps.watch();
  }

  async #readAgain(records: Records | DelayedRecords, look: () => void): Promise<void> {
    const { cluster } = this;
    const { scheduler } = this.#world;
    const groups = this.#groups;
    this.#isQuiet = true;
    groups.stop();
    // Pending requests complete, and their records are replicated.
    await scheduler.run(scheduler.nowMs + 6_000, look);
    records.rereadAll();
    groups.readAll();
    await scheduler.run(scheduler.nowMs + healingMs, look, () => records.isRead && groups.isRead);
    if (!groups.isRead) throw new Error(`committed offsets are not read within ${healingMs} ms of calm`);
    if (!records.isRead) throw new Error(`not all is read within ${healingMs} ms of calm: ${records.whatIsMissing()}`);
    await scheduler.run(scheduler.nowMs + healingMs, look, () => cluster.isWhole && haveSameEndOffsets(cluster));
    records.check();
    checkReplicas(cluster, records.ends);
  }

  async #readTransactions(look: () => void): Promise<void> {
    const { cluster } = this;
    const { scheduler } = this.#world;
    const transactions = this.#transactions;
    this.#isQuiet = true;
    transactions.stop();
    await scheduler.run(scheduler.nowMs + settlingMs * cluster.setup.timeScale, look);
    transactions.readAll();
    const isOver = () => transactions.isRead && cluster.isWhole && haveSameEndOffsets(cluster);
    await scheduler.run(scheduler.nowMs + healingMs, look, isOver);
    transactions.check();
    checkReplicas(cluster, transactions.ends);
  }

  #finish(isUsable: boolean): void {
    const { cluster } = this;
    if (!isUsable)
      throw new Error(`no change is acknowledged within ${healingMs} ms of calm: ${this.#describeProblems()}`);
    if (!cluster.isWhole) throw new Error(`not whole within ${healingMs} ms of calm: ${this.#describeProblems()}`);
    const images = cluster.nodes.map(({ quorum }) => quorum!.image);
    for (const image of images) this.#changes.check(image);
    this.#voterChanges.check();
    this.#world.checkers.tell((checker) => checker.finished?.(images));
  }

  #describeProblems(): string {
    const nodes = this.cluster.nodes.map(({ id, quorum, hasJoined }) =>
      quorum === null
        ? `${id}: down`
        : `${id}: ${quorum.driver.role} in ${quorum.driver.epoch()} at ${quorum.driver.highWatermark()} of ${quorum.driver.endOffset()}${hasJoined ? '' : ', takes no part'}`,
    );
    return [...nodes, ...this.#partitionsNow()].join('; ');
  }

  #partitionsNow(): string[] {
    const image = this.cluster.leadersImage;
    const topic = image === undefined ? undefined : topicOf(image);
    const block = topic === undefined ? undefined : image?.committed.partitions(topic);
    return Array.from({ length: block?.count ?? 0 }, (_, index) => {
      const state = block!.get(index)!;
      return `partition ${index}: leader ${state.leader}, in sync ${state.isr} of ${state.replicas}`;
    });
  }

  /** Requests the data topic until it exists. */
  #createDataTopic(): void {
    const { nodes, brokers, setup, hasTopic } = this.cluster;
    if (hasTopic) return;
    const replicationFactor = Math.min(3, brokers.length);
    const configs = (segmentBytes: number) => [
      ...minIsrConfigs(setup),
      { name: 'internal.segment.bytes', value: String(segmentBytes) },
    ];
    const wanted = {
      name: dataTopic,
      numPartitions: setup.dataPartitions,
      replicationFactor,
      assignments: [],
      configs: [
        ...configs(setup.dataSegmentBytes),
        ...durableConfigs(setup),
        ...(this.#options.withDelays === true ? delayedConfigs : []),
        ...(this.#tiering === undefined ? [] : tieredConfigs),
      ],
    };
    const topics = [wanted, uncleanWanted];
    const compacted = [
      ...configs(setup.dataSegmentBytes + largestGroupBytes),
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'min.cleanable.dirty.ratio', value: '0.1' },
    ];
    const internal = { ...wanted, numPartitions: setup.groupPartitions, configs: compacted };
    const hasGroups = setup.groups + setup.transactions > 0;
    if (hasGroups && !setup.hasOwnOffsetsTopic) topics.push({ ...internal, name: offsetsTopic });
    if (setup.transactions > 0 && !setup.hasOwnOffsetsTopic) topics.push({ ...internal, name: transactionTopic });
    // The remote metadata is simulated separately, but this topic's leaders still have work to do.
    if (this.#tiering !== undefined)
      topics.push({ ...wanted, name: remoteMetadataTopic, numPartitions: 2, configs: [] });
    for (const { id } of nodes) {
      const request = { topics, timeoutMs: 2_000, validateOnly: false };
      this.#client.ask(id, apiKey.CreateTopics, 7, request, () => {});
    }
    this.#world.scheduler.after(300, () => this.#createDataTopic());
  }

  #scheduleVoterChanges(): void {
    const { changeVotersEveryMs } = this.cluster.setup;
    if (changeVotersEveryMs === 0) return;
    const random = this.#world.chance();
    const next = (): void => {
      if (this.#world.isCalm) return;
      this.#voterChanges.act();
      this.#world.scheduler.after(random.below(2 * changeVotersEveryMs), next);
    };
    this.#world.scheduler.after(random.below(changeVotersEveryMs), next);
  }

  /** Some moves come in bursts, so that the next leader is elected while replicas are still truncating. */
  #scheduleLeaderMoves(): void {
    const { moveLeadersEveryMs, dataPartitions } = this.cluster.setup;
    if (moveLeadersEveryMs === 0) return;
    const random = this.#world.chance();
    const moves = new PartitionMoves(this.cluster, this.#client, random);
    const next = (): void => {
      if (this.#world.isCalm) return;
      moves.act(dataTopic, random.below(dataPartitions));
      this.#world.scheduler.after(random.below(random.oneIn(2) ? 200 : 4 * moveLeadersEveryMs), next);
    };
    this.#world.scheduler.after(random.below(moveLeadersEveryMs), next);
  }

  #scheduleChanges(): void {
    const { scheduler } = this.#world;
    const random = this.#world.chance();
    const next = (): void => {
      if (!this.#isQuiet) this.#changes.act();
      if (!this.#isSilent) this.#records?.act(!this.#isQuiet);
      // Slow down in the calm phase, so that slow disks can catch up.
      const gapMs = this.#world.isCalm ? 500 : random.below(2 * this.cluster.setup.changeEveryMs);
      scheduler.after(gapMs, next);
    };
    scheduler.after(500, next);
    if (this.cluster.hasData) this.#createDataTopic();
  }
}
