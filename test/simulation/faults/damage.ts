/**
 * Removes, truncates or corrupts the files of one replica at a time. It may belong to any topic, be a leader or a
 * follower, and be asleep, awake or stopped. The other replicas are intact, so the usual invariants must still hold.
 */
import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { isIntactBatch } from '#engine/protocol/records/batch-view.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { StoreStep } from '../../support/worlds/simulated-store.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { dataTopic, topicOf } from '../workload/records.ts';

export const damagePaths = [
  'a sleeping leader is damaged',
  'a sleeping follower is damaged',
  'an open leader is damaged',
  'an open follower is damaged',
  'a stopped replica is damaged',
  'an internal topic is damaged',
  'damage is found when a log is opened',
  'damage is found when a log is read',
  'a damaged replica is refilled',
  'a corrupt range is repaired',
] as const;

/** After the last fault, brokers have this long to find damage themselves. */
const waitTimeoutMs = 10_000;

const lookEveryMs = 50;

interface Victim {
  readonly node: SimulatedNode;
  readonly topic: string;
  readonly index: number;
  readonly directory: string;
  /** The segments before the damage, with their sizes. */
  readonly segments: ReadonlyMap<string, number>;
}

export class Damage {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  /** The last damaged replica of each partition. Further damage hits the same replica, so the others stay intact. */
  private readonly victims = new Map<string, Victim>();

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
  }

  start(): void {
    const { world } = this.cluster;
    world.scheduler.after(lookEveryMs, () => {
      if (world.isCalm) return;
      this.act();
      this.start();
    });
  }

  /** Whether the replica's files may lack records, and its broker may not know that yet. */
  wasDamaged(nodeId: number, directory: string): boolean {
    return this.victims.get(directory)?.node.id === nodeId;
  }

  /**
   * Damage goes undetected in an open log that is never read, or when a later append zero-fills the end of a batch. The
   * operator removes such a log while its broker is stopped.
   */
  async repair(look: () => void): Promise<void> {
    const { scheduler } = this.cluster.world;
    const isOver = (): boolean => this.cluster.isSettled && [...this.victims.values()].every(isWhole);
    await scheduler.run(scheduler.nowMs + waitTimeoutMs, look, isOver);
    for (const victim of this.victims.values()) {
      if (isWhole(victim)) continue;
      this.cluster.world.trace.note(`${victim.node.id}: the operator removes ${victim.directory}`);
      victim.node.kill();
      victim.node.disk.damage({ kind: 'removeDirectory', path: victim.directory });
      victim.node.start();
    }
  }

  private act(): void {
    const victim = this.cluster.isSettled ? this.choose() : undefined;
    if (victim === undefined) return;
    const { node, topic, index, directory } = victim;
    const { trace, coverage } = this.cluster.world;
    const data = node.data!;
    const row = data.rowOf(topic, index);
    const role = data.columns.partitions.leader(row) === node.id ? 'leader' : 'follower';
    const state = data.isOpen(row) ? 'an open' : 'a sleeping';
    // Replicas sleep for a small part of a run.
    if (!this.random.oneIn(state === 'an open' ? 25 : 2)) return;
    const isStopped = this.random.oneIn(5);
    const step = this.stepFor(victim);
    coverage.count(isStopped ? 'a stopped replica is damaged' : `${state} ${role} is damaged`);
    if (topic !== dataTopic) coverage.count('an internal topic is damaged');
    trace.note(`${node.id}: damage to ${state} ${role}${isStopped ? ', killed' : ''}: ${JSON.stringify(step)}`);
    this.victims.set(directory, victim);
    if (isStopped) node.kill();
    node.disk.damage(step);
    node.start();
  }

  private choose(): Victim | undefined {
    const image = this.cluster.leadersImage!;
    const topics = [dataTopic, dataTopic, offsetsTopic, transactionTopic].filter((name) => topicOf(image, name));
    const topic = pick(this.random, topics);
    const block = image.committed.partitions(topicOf(image, topic)!)!;
    const index = this.random.below(block.count);
    const { replicas } = block.get(index)!;
    const directory = `${topic}-${index}`;
    const last = this.victims.get(directory);
    const node = last !== undefined && !isWhole(last) ? last.node : this.cluster.node(pick(this.random, replicas));
    // A broker that exits because of a damaged file must not leave another partition with an ISR of one.
    if ([...this.victims.values()].some((other) => other.node !== node && !isWhole(other))) return undefined;
    if (node.data === null || node.life?.isPaused === true || !replicas.includes(node.id)) return undefined;
    const segments = new Map(segmentsOf(node, directory).map(([path, bytes]) => [path, bytes.length]));
    return segments.size === 0 ? undefined : { node, topic, index, directory, segments };
  }

  private stepFor({ node, directory, segments }: Victim): StoreStep {
    const [path, sizeBytes] = this.random.oneIn(2) ? [...segments].at(-1)! : pick(this.random, [...segments]);
    if (this.random.oneIn(3)) return { kind: 'removeDirectory', path: directory };
    if (this.random.oneIn(3)) {
      // The last byte belongs to a record, so clients detect the change. test/simulation/corruption flips all others.
      const bytes = Uint8Array.of(node.disk.contents(directory)[path]![sizeBytes - 1]! ^ 0x10);
      return { kind: 'write', path, positionBytes: sizeBytes - 1, bytes };
    }
    return { kind: 'truncate', path, sizeBytes: this.random.oneIn(4) ? 0 : this.random.below(sizeBytes) };
  }
}

function segmentsOf({ disk }: SimulatedNode, directory: string): [string, Uint8Array][] {
  const files = Object.entries(disk.contents(directory));
  return files
    .filter(([path, bytes]) => path.endsWith('.log') && bytes.length > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Whether the replica's batches are intact, and its files are as large as its broker believes. */
function isWhole({ node, topic, index, directory, segments }: Victim): boolean {
  const { data } = node;
  if (data === null) return false;
  const row = data.rowOf(topic, index);
  if (!data.columns.partitions.hasReplica(row, node.id)) return true;
  const files = segmentsOf(node, directory);
  const sizeBytes = files.reduce((sum, [, bytes]) => sum + bytes.length, 0);
  const hasAll = sizeBytes === data.columns.runtime.sizeBytes(row) && !data.columns.runtime.isUnusable(row);
  const hadBytes = [...segments.values()].reduce((sum, size) => sum + size, 0);
  return hasAll && (topic !== dataTopic || sizeBytes >= hadBytes) && files.every(([, bytes]) => isIntact(bytes));
}

function isIntact(bytes: Uint8Array): boolean {
  const walk = new BatchWalk(bytes);
  let end = 0;
  while (walk.next() && isIntactBatch(bytes, walk.at, bytes.length, checksum)) end = walk.at + walk.sizeBytes;
  return end === bytes.length;
}
