import type { ListedKind, ListedOffset } from '#engine/metadata/columns/listed-offsets.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { consumerError, isEndUncertain } from '#engine/replica/reading/evaluate-entry.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { DataClient } from '../workload/data-client.ts';
import { dataTopic } from '../workload/records.ts';
import { SeveralShards } from './several-shards.ts';

export const listingPaths = [
  'offset listed after a handoff',
  'offset listed by a new leader',
  'row is listed',
] as const;

const kinds: readonly ListedKind[] = ['logStartOffset', 'highWatermark', 'lastStableOffset'];
const everyMs = 40;

interface Seen extends ListedOffset {
  readonly handoffs: number;
}

/** Lists the data topic's offsets on any shard. They must never fall, and listed rows must agree with their owners. */
export class OffsetListing {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly client: DataClient;
  private readonly mayList: (index: number) => boolean;
  /** By partition and kind. The epoch is that of the leader that responded. */
  private readonly seen = new Map<string, Seen>();
  /** The nodes that have not responded yet. */
  private readonly asked = new Set<number>();

  constructor(cluster: Cluster, random: SeededRandom, mayList: (index: number) => boolean) {
    this.cluster = cluster;
    this.random = random;
    this.client = new DataClient(cluster);
    this.mayList = mayList;
  }

  start(): void {
    const { setup, world, brokers } = this.cluster;
    const index = this.random.below(setup.dataPartitions);
    for (const node of brokers) this.compareWithOwner(node, index);
    if (this.mayList(index)) this.list(index, pick(this.random, kinds));
    world.scheduler.after(this.random.below(2 * everyMs * setup.timeScale), () => this.start());
  }

  private list(index: number, kind: ListedKind): void {
    const { leader = -1, leaderEpoch = -1 } = this.cluster.world.partitions.newest(index) ?? {};
    if (leader < 0 || this.asked.has(leader)) return;
    // The next connection may reach another shard.
    if (this.random.oneIn(10)) this.client.disconnect(leader);
    const key = `${kind} of ${index}`;
    const before = this.seen.get(key);
    const timestamp = kind === 'logStartOffset' ? -2n : -1n;
    const wanted = { partitionIndex: index, currentLeaderEpoch: leaderEpoch, timestamp };
    this.asked.add(leader);
    this.client.listOffset(leader, dataTopic, wanted, kind === 'lastStableOffset', (offset) => {
      this.asked.delete(leader);
      if (offset === null) return;
      const now = { offset, leaderEpoch, handoffs: this.cluster.node(leader).data?.columns.placement.handoffs ?? 0 };
      if (before !== undefined) this.checkOrder(key, kind, before, now);
      if (leaderEpoch >= (this.seen.get(key)?.leaderEpoch ?? 0)) this.seen.set(key, now);
    });
  }

  /** As in Apache Kafka, a new leader may not have learned of the last deletion, so it can start earlier. */
  private checkOrder(key: string, kind: ListedKind, before: Seen, now: Seen): void {
    const { setup, world } = this.cluster;
    const isNewLeader = now.leaderEpoch > before.leaderEpoch;
    if (setup.hasDamage === true || (isNewLeader && kind === 'logStartOffset')) return;
    if (isNewLeader) world.coverage.count('offset listed by a new leader');
    else if (now.handoffs > before.handoffs) world.coverage.count('offset listed after a handoff');
    if (now.offset >= before.offset) return;
    const [was, is] = [before, now].map(({ offset, leaderEpoch }) => `${offset} in epoch ${leaderEpoch}`);
    world.fail(new InvariantViolated('a listed offset never falls', `the ${key} was ${was}, and is ${is}`));
  }

  private compareWithOwner({ id, data }: SimulatedNode, index: number): void {
    const row = data?.rowOf(dataTopic, index) ?? -1;
    if (data === null || row < 0 || !(data.threads instanceof SeveralShards)) return;
    const { partitions, placement, runtime } = data.columns;
    const owner = data.threads.shardAt(placement.ownerOf(placement.slotOfRow(row)));
    // The last offsets of a dead owner stay listed until its successor has started.
    if (owner?.replicas.table.hasStarted(row) !== true) return;
    const listed = { offset: -1, leaderEpoch: -1 };
    for (const kind of kinds) {
      if (!runtime.listed.read(row, partitions.leaderEpoch(row), kind, listed)) return;
      this.cluster.world.coverage.count('row is listed');
      const [inPlace, ofOwner] = [textOf(listed), responseOf(owner.replicas.table.peek(row), kind)];
      if (inPlace === ofOwner) continue;
      const detail = `the ${kind} of ${index} on node ${id} is listed as ${inPlace}, and its owner has ${ofOwner}`;
      throw new InvariantViolated("listed offsets are their owner's", detail);
    }
  }
}

function responseOf(partition: Partition | undefined, kind: ListedKind): string {
  if (partition?.isOpen !== true || !partition.isOnline) return 'no open log';
  if (partition.role !== 'leader' || isEndUncertain(partition) || consumerError(partition) !== 0) return 'an error';
  const { log, leaderEpoch } = partition;
  const offset = log[kind];
  return textOf({ offset, leaderEpoch: kind === 'logStartOffset' ? log.epochs.forOffset(offset) : leaderEpoch });
}

function textOf({ offset, leaderEpoch }: ListedOffset): string {
  return `${offset} in epoch ${leaderEpoch}`;
}
