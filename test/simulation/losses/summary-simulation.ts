/**
 * Nodes stop while their partitions sleep, and the files of one are changed before it starts again. Whatever the summaries
 * say, every acknowledged record stays readable and the replicas end up equal. A log that nobody has changed is not opened.
 */
import { summaryLimits } from '#engine/base/partition-limits.ts';
import { summaryFileName } from '#engine/log/files/summary-file.ts';
import { strayMessages } from '#engine/log/recovery/stray-log.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { withDurability } from '../durability/durable-setup.ts';
import { checkSameRecords } from '../operators/same-history.ts';
import type { SeedKind } from '../seed-kind.ts';
import { dataTopic } from '../workload/records.ts';
import type { World } from '../world/world.ts';
import { CommittedRecords } from './committed-records.ts';
import { compactedTopic, drawLossSetup } from './loss-setup.ts';
import { LossWorkload } from './loss-workload.ts';
import { changes, type Files } from './sleeping-log-changes.ts';

const endings = ['kill -9', 'a clean stop', 'a power failure', 'a power failure while a summary is written'] as const;
type Ending = (typeof endings)[number];
const stayedClosed = (name: string, count: number) => `${name} stays closed on every node when ${count} restart`;
const claims = /only copy|stray|lost|damaged|another history/;

export const summaryPaths = [
  ...endings,
  ...Object.keys(changes),
  ...[dataTopic, compactedTopic].flatMap((topic) => [1, 2, 3].map((count) => stayedClosed(`${topic}-0`, count))),
];

export class SummarySimulation {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #models = [dataTopic, compactedTopic].map((topic) => new CommittedRecords(topic, 0));
  readonly #workload: LossWorkload;
  /** For each node, the logs of which it has read or written a file. */
  readonly #opened = new Map<number, ReadonlySet<string>>();
  #mayWarn = false;

  constructor(world: World, kind: SeedKind) {
    this.#world = world;
    this.#random = world.chance();
    const setup = withDurability(drawLossSetup(world.chance()), world, kind);
    const properties = new Map([
      ...setup.properties,
      ['millrace.partition.idle.ms', '400'],
      ['log.segment.delete.delay.ms', '1200'],
    ]);
    this.#cluster = new Cluster({ ...setup, properties }, world);
    this.#workload = new LossWorkload(this.#cluster, this.#models);
    world.losses = { alarm: (id, what) => this.#warned(id, what), refused: () => false };
    world.onLogged = (id, message) => {
      // A replay reads the manifests and syncs the segments that a journal names, but it comes before any log is opened.
      if (message === 'journals were replayed') this.#opened.delete(id);
      const isHarmless = message === strayMessages.powerFailure || message.startsWith('a stray log is deleted');
      if (claims.test(message) && !isHarmless) this.#warned(id, message);
    };
  }

  async run(): Promise<void> {
    const workload = this.#workload;
    await this.#cluster.format();
    for (const node of this.#cluster.nodes) this.#watch(node);
    this.#cluster.start();
    await workload.createTopics();
    await workload.untilWritable('partitions become writable');
    for (let left = 3; left > 0; left--) await this.#episode();
  }

  async #episode(): Promise<void> {
    const random = this.#random;
    const workload = this.#workload;
    const { nodes } = this.#cluster;
    const [victim, ending] = [pick(random, nodes), pick(random, [...endings, 'kill -9', 'a clean stop'] as const)];
    const isPowerFailure = ending.startsWith('a power failure');
    const others = nodes.filter((node) => node !== victim);
    // Without a quorum nobody is fenced, so two killed nodes go on leading followers that have not restarted.
    const stopped = [victim, ...others.slice(0, isPowerFailure ? 0 : pick(random, [0, 0, 1, others.length]))];
    this.#world.coverage.count(ending);
    await workload.work(1 + random.below(20));
    await this.#sleep();
    const earlier = victim.disk.contents();
    await workload.untilWritable('partitions wake');
    if (random.oneIn(3)) workload.clients[0].deleteOldest();
    await this.#stop(stopped, ending);
    const isChanged = random.oneIn(2);
    if (isChanged) this.#change(victim, earlier, ending);
    const isWritten = stopped.length === 1 && random.oneIn(3);
    if (isWritten) await workload.untilWritable('the other replicas accept records');
    else await workload.pass(random.below(4_000));
    for (const node of stopped) node.start();
    await workload.until('all replicas are in sync', () => this.#cluster.isWhole && workload.isInSync);
    const staysClosed = !isChanged && !isWritten && !isPowerFailure;
    // A leader that has not heard of all summaries opens its log only after a while.
    await workload.pass(2_500 + (staysClosed ? summaryLimits.peersMs : 0));
    if (staysClosed) this.#checkClosed(stopped.length);
    await this.#checkRecords(victim);
  }

  /** Retention and compaction get the time to visit the logs, and to close them again. */
  async #sleep(): Promise<void> {
    const workload = this.#workload;
    workload.isReading = false;
    let quietSteps = 0;
    await workload.until('all replicas fall asleep', () => {
      const isQuiet = this.#opened.size === 0 && this.#cluster.nodes.every(({ data }) => data?.live().length === 0);
      this.#opened.clear();
      quietSteps = isQuiet ? quietSteps + 1 : 0;
      return quietSteps > 25;
    });
  }

  async #stop(nodes: readonly SimulatedNode[], ending: Ending): Promise<void> {
    if (ending === 'a power failure while a summary is written') {
      this.#workload.isReading = false;
      this.#watch(nodes[0], () => this.#world.scheduler.after(0, () => nodes[0].isUp && nodes[0].powerOff()));
    } else {
      await this.#sleep();
      for (const node of nodes) {
        if (ending === 'kill -9') node.kill();
        else if (ending === 'a clean stop') node.stop();
        else node.powerOff();
      }
    }
    await this.#workload.until('the nodes stop', () => nodes.every(({ isUp }) => !isUp));
    this.#watch(nodes[0]);
  }

  #watch({ id, disk }: SimulatedNode, summaryWritten?: () => void): void {
    disk.onOperation = ({ kind, path }) => {
      const name = path.split('/')[0];
      if (path === summaryFileName && kind === 'write') summaryWritten?.();
      const isStat = kind === 'size' || kind === 'modifiedMs';
      if (!isStat && this.#models.some((model) => model.name === name))
        this.#opened.set(id, new Set(this.#opened.get(id)).add(name));
    };
  }

  #change(node: SimulatedNode, earlier: Readonly<Files>, ending: Ending): void {
    const needsKill = ending === 'kill -9' && this.#random.oneIn(2);
    const fitting = Object.entries(changes).filter(([, each]) => (each.needsKill ?? false) === needsKill);
    const [name, change] = pick(this.#random, fitting);
    const partition = pick(this.#random, this.#models).name;
    const files = { ...node.disk.contents() };
    change.apply(files, { earlier, partition, random: this.#random });
    node.disk.replaceAll(files);
    this.#mayWarn ||= change.isHarmless !== true;
    this.#world.trace.note(`CHANGE: ${name} on ${node.id} (${partition})`);
    this.#world.coverage.count(name);
  }

  /** The cleaner looks once at a compacted log that has dirty segments. */
  #checkClosed(stoppedCount: number): void {
    for (const { name, topic } of this.#models) {
      if (!this.#opened.values().some((names) => names.has(name)))
        this.#world.coverage.count(stayedClosed(name, stoppedCount));
      else if (topic === dataTopic) throw new InvariantViolated('a log that has not changed is not opened', name);
    }
  }

  /** Sometimes another node fails first, so that the replicas of `victim` are elected while they are still closed. */
  async #checkRecords(victim: SimulatedNode): Promise<void> {
    const workload = this.#workload;
    const { nodes } = this.#cluster;
    if (this.#random.oneIn(2)) {
      const other = pick(
        this.#random,
        nodes.filter((node) => node !== victim),
      );
      other.kill();
      await workload.pass(4_000);
      other.start();
    }
    await workload.readAll();
    await workload.untilWritable('partitions become writable');
    await workload.until('all replicas are in sync', () => this.#cluster.isWhole && workload.isInSync);
    await this.#sleep();
    for (const model of this.#models) checkSameRecords(nodes, model.topic, model.index);
  }

  #warned(nodeId: number, what: string): void {
    if (!this.#mayWarn)
      this.#world.fail(new InvariantViolated('a warning about records is true', `node ${nodeId}: ${what}`));
  }
}
