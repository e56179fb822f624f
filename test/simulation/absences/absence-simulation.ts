/**
 * Brokers stay away from a compacted partition for longer than `delete.retention.ms`, copy it slowly, and are interrupted
 * while they do. All replicas in sync must give a consumer the same result.
 */
import { apiKey } from '#engine/protocol/api-table.ts';
import { pick, pickWeighted, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { withDurability } from '../durability/durable-setup.ts';
import { compactedTopic } from '../losses/loss-setup.ts';
import type { SeedKind } from '../seed-kind.ts';
import { AdminClient } from '../workload/admin-client.ts';
import { topicOf } from '../workload/records.ts';
import type { World } from '../world/world.ts';
import { absenceTopic, deleteRetentionMs, drawAbsenceSetup, throttleRequest } from './absence-setup.ts';
import { viewOfFiles } from './consumer-view.ts';
import { KeyedWriter } from './keyed-writer.ts';
import { OldCopies, oldCopyPaths } from './old-copies.ts';

const episodes = { 'a restart': 1, 'a long absence': 4, 'a new replica': 2 };
const interruptions = {
  'no interruption': 3,
  'the leader restarts during a copy': 2,
  'the replica restarts during its copy': 2,
  'the replica is absent during its copy': 2,
};
const uncleanPaths = ['an absent replica is elected', 'a partial copy is elected'];

export const absencePaths = [...Object.keys(episodes), ...Object.keys(interruptions), ...uncleanPaths, ...oldCopyPaths];

const partitionName = `${compactedTopic}-0`;
const stepMs = 40;
const boundMs = 120_000;
const timeoutMs = 2_000;

export class AbsenceSimulation {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #cluster: Cluster;
  readonly #admin: AdminClient;
  readonly #writer: KeyedWriter;
  readonly #oldCopies: OldCopies;
  readonly #allowsUnclean: boolean;
  #isWriting = true;

  constructor(world: World, kind: SeedKind) {
    this.#world = world;
    this.#random = world.chance();
    this.#allowsUnclean = this.#random.oneIn(3);
    this.#cluster = new Cluster(withDurability(drawAbsenceSetup(world.chance()), world, kind), world);
    this.#admin = new AdminClient(this.#cluster);
    this.#writer = new KeyedWriter(this.#cluster);
    this.#oldCopies = new OldCopies(this.#cluster, partitionName);
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.format();
    cluster.start();
    await this.#until('the cluster starts', () => cluster.nodes.every(({ hasJoined }) => hasJoined));
    const topics = [absenceTopic(cluster.setup, this.#allowsUnclean)];
    this.#admin.ask(cluster.leader!.id, apiKey.CreateTopics, 7, { topics, timeoutMs, validateOnly: false }, () => {});
    this.#admin.ask(cluster.leader!.id, apiKey.IncrementalAlterConfigs, 1, throttleRequest(this.#random), () => {});
    await this.#until('records are written', () => this.#writer.acknowledged > 100);
    for (let left = 2 + this.#random.below(2); left > 0; left--) {
      const allowedCopies = await this.#episode();
      await this.#until('all replicas are in sync', () => this.#isInSync);
      await this.#checkViews();
      this.#oldCopies.checkCount(allowedCopies);
      if (!this.#allowsUnclean) await this.#until('old copies are deleted', () => this.#oldCopies.areDeleted);
    }
  }

  /** Returns how often replicas may be replicated again in it. */
  async #episode(): Promise<number> {
    const random = this.#random;
    const episode = this.#note(pickWeighted(random, episodes));
    const victim =
      episode === 'a new replica' ? this.#reassign() : this.#cluster.node(pick(random, this.#state!.replicas));
    if (episode === 'a restart') {
      await this.#restart(victim);
      return 0;
    }
    if (episode === 'a long absence') {
      await this.#takeDown(victim);
      await this.#stayAway();
      if (this.#allowsUnclean && random.oneIn(3)) return this.#electUncleanly(victim, uncleanPaths[0]!);
      victim.start();
      await this.#until('a broker returns', () => victim.hasJoined);
    }
    await this.#pass(random.below(2_000));
    if (this.#allowsUnclean && random.oneIn(2)) return this.#electUncleanly(victim, uncleanPaths[1]!);
    return Number(episode === 'a long absence') + (await this.#interrupt(victim));
  }

  async #interrupt(victim: SimulatedNode): Promise<number> {
    const interruption = this.#note(pickWeighted(this.#random, interruptions));
    if (interruption === 'no interruption') return 0;
    if (interruption === 'the replica is absent during its copy') {
      await this.#takeDown(victim);
      await this.#stayAway();
      victim.start();
      return 1;
    }
    const isLeader = interruption === 'the leader restarts during a copy';
    await this.#restart(isLeader ? this.#cluster.node(this.#state!.leader) : victim);
    // The next leader may have compacted further than the first one had when the copy began.
    return Number(isLeader);
  }

  /** The other brokers return in time for the comparison of the logs, or long after it. */
  async #electUncleanly(victim: SimulatedNode, path: string): Promise<number> {
    this.#note(path);
    const others = this.#cluster.brokers.filter((node) => node !== victim);
    for (const node of others) node.kill();
    victim.start();
    await this.#until('a replica is elected', () => this.#state?.leader === victim.id);
    this.#writer.repeatMarkers();
    for (const node of others) {
      await this.#pass(this.#random.below(this.#random.oneIn(2) ? 300 : 6_000));
      node.start();
    }
    await this.#until('the brokers return', () => others.every(({ hasJoined }) => hasJoined));
    return Number.POSITIVE_INFINITY;
  }

  /** Replaces a replica with the broker that has none. */
  #reassign(): SimulatedNode {
    const { replicas: before } = this.#state!;
    const added = this.#cluster.brokers.find(({ id }) => !before.includes(id))!;
    const topics = [
      { name: compactedTopic, partitions: [{ partitionIndex: 0, replicas: [added.id, ...before.slice(0, 2)] }] },
    ];
    this.#admin.ask(this.#cluster.leader!.id, apiKey.AlterPartitionReassignments, 1, { timeoutMs, topics }, () => {});
    return added;
  }

  /** Nothing is written meanwhile, so the broker misses no record that could be purged. */
  async #restart(node: SimulatedNode): Promise<void> {
    this.#isWriting = false;
    node.stop();
    await this.#until('a broker stops', () => !node.isUp);
    node.start();
    await this.#until('a broker returns', () => node.hasJoined);
    this.#isWriting = true;
  }

  async #takeDown(node: SimulatedNode): Promise<void> {
    node[pick(this.#random, ['stop', 'stop', 'kill', 'powerOff'] as const)]();
    await this.#until('a broker stops', () => !node.isUp);
  }

  async #stayAway(): Promise<void> {
    const wanted = this.#writer.acknowledged + 30;
    await this.#until('writes continue', () => this.#writer.acknowledged > wanted);
    await this.#pass(deleteRetentionMs + this.#random.below(4 * deleteRetentionMs));
  }

  async #checkViews(): Promise<void> {
    const writer = this.#writer;
    const wanted = writer.acknowledged + 1;
    await this.#until('a record is written', () => writer.acknowledged > wanted);
    this.#isWriting = false;
    const viewsNow = () =>
      this.#state!.isr.map((id) => viewOfFiles(this.#cluster.node(id).disk.contents(partitionName)));
    await this.#until('the logs rest', () => writer.isIdle && this.#isInSync && !viewsNow().includes(null));
    const views = viewsNow().map((view) => view!.lines);
    const expected = this.#allowsUnclean ? views[0]! : writer.expected.lines;
    for (const [at, lines] of views.entries()) {
      if (lines.symmetricDifference(expected).size === 0) continue;
      const detail = `node ${this.#state!.isr[at]} has [${[...lines.difference(expected)]}] instead of [${[...expected.difference(lines)]}]`;
      throw new InvariantViolated('replicas in sync give a consumer the same result', detail);
    }
    this.#isWriting = true;
  }

  get #state() {
    const image = this.#cluster.leadersImage;
    const topic = image && topicOf(image, compactedTopic);
    return topic === undefined ? undefined : image!.committed.partitions(topic)?.get(0);
  }

  get #isInSync(): boolean {
    const state = this.#state;
    return (
      state?.isr.length === 3 && state.replicas.length === 3 && this.#cluster.nodes.every(({ hasJoined }) => hasJoined)
    );
  }

  #note<Name extends string>(name: Name): Name {
    this.#world.coverage.count(name);
    this.#world.trace.note(`EPISODE: ${name}`);
    return name;
  }

  #pass(ms: number): Promise<void> {
    const endMs = this.#world.scheduler.nowMs + ms;
    return this.#until('time passes', () => this.#world.scheduler.nowMs >= endMs);
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const { scheduler } = this.#world;
    for (const endMs = scheduler.nowMs + boundMs; !isDone(); ) {
      const state = this.#state;
      if (scheduler.nowMs > endMs)
        throw new InvariantViolated(
          `${what} within ${boundMs} ms`,
          `leader ${state?.leader}, ISR ${state?.isr} of ${state?.replicas}`,
        );
      // A throttled replica must be able to catch up.
      const isCopying = state?.replicas.some((id) => !state.isr.includes(id) && this.#cluster.node(id).hasJoined);
      this.#writer.act(state?.leader ?? -1, this.#isWriting && (!isCopying || this.#random.oneIn(4)));
      await scheduler.run(scheduler.nowMs + stepMs, () => this.#cluster.look());
      this.#oldCopies.look(state?.replicas ?? []);
    }
  }
}
