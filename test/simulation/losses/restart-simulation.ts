/**
 * Nodes are killed or stopped cleanly under load, in any order, or one node at a time loses power. No file is damaged.
 * That loses nothing, so no node may warn about records or keep a stray log.
 */
import { strayMessages } from '#engine/log/recovery/stray-log.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { withDurability } from '../durability/durable-setup.ts';
import type { SeedKind } from '../seed-kind.ts';
import { dataTopic } from '../workload/records.ts';
import type { World } from '../world/world.ts';
import { CommittedRecords } from './committed-records.ts';
import { compactedTopic, drawLossSetup, recoveryTimeoutMs } from './loss-setup.ts';
import { LossWorkload } from './loss-workload.ts';

const invariant = 'restarts leave no stray log and no warning about records';
const claims = /only copy|stray|lost|damaged|another history/;
/** See `UncleanEpochs.unverified`. The message claims no loss. */
const precaution = 'kept in a stray log as a precaution';
const uncompared = 'a leader continues without comparing its log with every replica';

const endings = ['kill -9', 'a clean stop', 'kills and clean stops', 'a power failure of one node'] as const;

const strayDeletedPath = 'the stray log of a power failure is deleted';

export const restartPaths = [...endings, 'a replica is truncated', strayDeletedPath];

export class RestartSimulation {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #workload: LossWorkload;
  #wasKilled = false;
  #wasUncompared = false;
  #precautionCount = 0;

  constructor(world: World, kind: SeedKind) {
    this.#world = world;
    this.#random = world.chance();
    this.#cluster = new Cluster(withDurability(drawLossSetup(world.chance()), world, kind), world);
    const models = [dataTopic, compactedTopic].map((topic) => new CommittedRecords(topic, 0));
    this.#workload = new LossWorkload(this.#cluster, models);
    world.losses = { alarm: (id, what) => this.#fail(`node ${id}: ${what}`), refused: () => false };
    world.onLogged = (id, message) => this.#logged(id, message);
  }

  async run(): Promise<void> {
    const workload = this.#workload;
    await this.#cluster.format();
    this.#cluster.start();
    await workload.createTopics();
    await workload.untilWritable('partitions become writable');
    const ending = pick(this.#random, endings);
    this.#world.coverage.count(ending);
    for (let left = 2 + this.#random.below(3); left > 0; left--)
      await (ending === 'a power failure of one node' ? this.#powerFailure() : this.#episode(ending));
    await workload.untilWritable('partitions become writable');
    await workload.until('all replicas are in sync', () => workload.isInSync);
    await workload.readAll();
    const strays = this.#cluster.nodes.flatMap(({ disk }) => disk.names.filter((name) => name.endsWith('-stray')));
    if (strays.length > this.#precautionCount) this.#fail(strays.join(', '));
  }

  /** The next episode may begin before the nodes have caught up. */
  async #episode(ending: (typeof endings)[number]): Promise<void> {
    const random = this.#random;
    const workload = this.#workload;
    const victims = this.#shuffled().slice(0, random.oneIn(2) ? 3 : 1 + random.below(2));
    await workload.work(1 + random.below(10));
    for (const node of victims) {
      const kills = ending === 'kill -9' || (ending !== 'a clean stop' && random.oneIn(2));
      if (!kills) await workload.until('a node has started', () => node.quorum !== null, true);
      await workload.produceFor(random.below(random.oneIn(3) ? 500 : 4));
      this.#wasKilled ||= kills;
      if (kills) node.kill();
      else node.stop();
    }
    await workload.until('the nodes stop', () => victims.every(({ isUp }) => !isUp), true);
    for (const node of this.#shuffled()) {
      if (!node.isUp && random.oneIn(2)) await workload.pass(random.below(recoveryTimeoutMs), true);
      node.start();
    }
    if (random.oneIn(3)) await workload.pass(random.below(4_000), true);
    else await workload.until('all replicas are in sync', () => workload.isInSync, true);
  }

  async #powerFailure(): Promise<void> {
    const random = this.#random;
    const workload = this.#workload;
    const node = pick(random, this.#cluster.nodes);
    await workload.work(5 + random.below(20));
    await workload.produceFor(random.below(4));
    node.powerOff();
    await workload.pass(random.below(recoveryTimeoutMs), true);
    node.start();
    await workload.until('all replicas are in sync', () => workload.isInSync, true);
    await workload.pass(500);
  }

  #logged(nodeId: number, message: string): void {
    if (message === uncompared) this.#wasUncompared = true;
    else if (message.startsWith('a stray log is deleted')) this.#world.coverage.count(strayDeletedPath);
    else if (message === strayMessages.powerFailure) return;
    else if (message.includes(precaution) && this.#wasKilled && this.#wasUncompared) {
      this.#precautionCount++;
      this.#world.coverage.count('records are kept as a precaution');
    } else if (claims.test(message) && !(this.#precautionCount > 0 && message.startsWith('stray logs take up')))
      this.#fail(`node ${nodeId}: ${message}`);
  }

  #fail(detail: string): void {
    this.#world.fail(new InvariantViolated(invariant, detail));
  }

  #shuffled(): SimulatedNode[] {
    const left = [...this.#cluster.nodes];
    return this.#cluster.nodes.map(() => left.splice(this.#random.below(left.length), 1)[0]!);
  }
}
