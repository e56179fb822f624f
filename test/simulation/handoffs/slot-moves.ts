/** Hands slots from shard to shard on every broker, adds shards, stalls them and kills them. */

import { handoffLimits } from '#engine/base/shard-limits.ts';
import { ProducerTable } from '#engine/log/producers/producer-table.ts';
import { topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import type { Slot } from '#engine/metadata/columns/shard-placement.ts';
import type { ReleasedReplicas } from '#engine/replica/manager/replica-handoff.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Setup } from '../cluster/setup.ts';
import { dataTopic } from '../workload/records.ts';
import { HandoffTransparency } from './handoff-transparency.ts';
import { recreatedTopic } from './recreated-topic.ts';
import { SeveralShards } from './several-shards.ts';

/** Events that handoff seeds cover with any workload. */
export const handoffPaths = [
  'handoff of a leader',
  'handoff of a follower',
  'handoff to a shard that was just added',
  'handoff refused: pinned',
  'handoff refused: timed out',
  'handoff: the old owner dies',
  'handoff: the new owner dies',
  'handoff: another shard dies',
  'handoff of a recreated topic',
  'handoff in a run without faults',
] as const;

/** Events that occur with the plain workload, which runs long enough for sleep and recovery. */
export const plainHandoffPaths = [
  'handoff of a sleeping leader',
  'handoff of a sleeping follower',
  'handoff with unflushed sealed segments',
] as const;
export const transactionHandoffPaths = ['handoff with an open transaction'] as const;
export const tierHandoffPaths = ['handoff with tiered segments'] as const;

type Path = (
  | typeof handoffPaths
  | typeof plainHandoffPaths
  | typeof transactionHandoffPaths
  | typeof tierHandoffPaths
)[number];

/** A handoff waits for the disk when it closes files, and for a restart when a shard dies. */
const maxPausedMs = 5_000;
const lookEveryMs = 100;
const internalTopics = ['__consumer_offsets', '__transaction_state', '__share_group_state'];

/** A third of the runs have no faults, so anything that a client notices in them is caused by a handoff. */
export function withHandoffs(drawn: Setup, random: SeededRandom): Setup {
  // Small segments are often sealed and not yet flushed when a shard dies.
  const setup = random.oneIn(2) ? drawn : { ...drawn, dataSegmentBytes: 400 + random.below(300) };
  const isFaultless = setup.hasDamage !== true && setup.hasFlips !== true && random.oneIn(3);
  const everyMs = setup.timeScale * (20 + random.below(400));
  if (!isFaultless) return { ...setup, handoffs: { isFaultless, everyMs, killsShards: !random.oneIn(3) } };
  return {
    ...setup,
    handoffs: { isFaultless, everyMs, killsShards: false },
    network: { ...setup.network, minDelayMs: 0.1, spreadDelayMs: 1 + random.below(4) },
    disk: { operationMs: 0.1, syncMs: 0.5, replicaMs: random.below(2) },
    faultsMs: setup.faultsMs + 3_000,
    moveLeadersEveryMs: 0,
    changeVotersEveryMs: 0,
    // With a long fetch wait, a missed follower wake-up shows as a delay instead of being masked by the timeout.
    properties: new Map([
      ...setup.properties,
      ['replica.lag.time.max.ms', '30000'],
      ['replica.fetch.wait.max.ms', '1000'],
    ]),
  };
}

interface Move {
  readonly from: number;
  readonly to: number;
  /** The time for which the node has run since the handoff began. */
  elapsedMs: number;
}

export class SlotMoves {
  /** Only in runs without faults. */
  readonly invisibility: HandoffTransparency | undefined;
  /** Once set, open replicas are no longer moved, so that they can fall asleep. */
  movesOnlySleeping = false;
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly plan: NonNullable<Setup['handoffs']>;
  private readonly moves = new WeakMap<SeveralShards, Move>();
  /** Changes whenever the owners have to be checked again. */
  private readonly checked = new WeakMap<SeveralShards, number>();

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
    this.plan = cluster.setup.handoffs!;
    this.invisibility = this.plan.isFaultless ? new HandoffTransparency(cluster) : undefined;
  }

  start(): void {
    const { scheduler } = this.cluster.world;
    this.invisibility?.start();
    for (const node of this.cluster.brokers) {
      const next = (): void => {
        this.act(node);
        // The calm phase is long, and replicas need pauses to fall asleep.
        const isSlow = this.cluster.world.isCalm || this.random.oneIn(10);
        scheduler.after(this.random.below(isSlow ? 2_000 : 2 * this.plan.everyMs), next);
      };
      scheduler.after(this.random.below(500), next);
      this.watchPause(node);
    }
  }

  /** Checks after each event that a replica is open only on the shard that owns its slot. */
  look(): void {
    for (const node of this.cluster.nodes) {
      const threads = threadsOf(node);
      if (threads === undefined) continue;
      const { placement, shards } = threads;
      const state = shards.reduce((sum, { replicas }) => sum + replicas.table.liveCount, placement.version * 1_000);
      if (this.checked.get(threads) !== state) checkOwners(node, threads);
      this.checked.set(threads, state);
    }
  }

  private watchPause(node: SimulatedNode): void {
    const threads = threadsOf(node);
    const move = threads && this.moves.get(threads);
    if (move !== undefined && node.life?.isPaused === false && node.disk.slowness === 1) move.elapsedMs += lookEveryMs;
    if (move !== undefined && move.elapsedMs > maxPausedMs + 100 * this.cluster.setup.disk.replicaMs) {
      throw new InvariantViolated('the publisher is not paused for long', `node ${node.id}, ${JSON.stringify(move)}`);
    }
    this.cluster.world.scheduler.after(lookEveryMs, () => this.watchPause(node));
  }

  private act(node: SimulatedNode): void {
    const { random } = this;
    const threads = threadsOf(node);
    if (threads === undefined || node.life?.isPaused === true || this.invisibility?.hasBegun === false) return;
    const { runningShards } = threads.placement;
    if (random.oneIn(runningShards === 1 ? 2 : 12) && threads.add()) this.useWhenAdded(node, threads, runningShards);
    else if (random.oneIn(40)) this.kill(node, threads, random.below(runningShards));
    else if (runningShards > 1) this.move(node, threads, random.below(runningShards));
  }

  private useWhenAdded(node: SimulatedNode, threads: SeveralShards, index: number): void {
    if (threadsOf(node) !== threads) return;
    const isReady = threads.placement.runningShards > index && node.life?.isPaused === false;
    if (!isReady) this.cluster.world.scheduler.after(1, () => this.useWhenAdded(node, threads, index));
    else this.move(node, threads, index, () => this.count('handoff to a shard that was just added'));
  }

  /** Hands a partition of the data topic to the node's next shard, unless another handoff is under way. */
  moveDataPartition(node: SimulatedNode, index: number): void {
    const threads = threadsOf(node);
    if (threads === undefined || node.life?.isPaused === true) return;
    const { placement } = threads;
    const slot = placement.slotOf(topicNameHashOfString(dataTopic), index);
    this.move(node, threads, (placement.ownerOf(slot) + 1) % placement.runningShards, undefined, [slot]);
  }

  private move(
    node: SimulatedNode,
    threads: SeveralShards,
    to: number,
    moved = (): void => {},
    chosen = this.chooseSlots(node, threads),
  ): void {
    const { random } = this;
    const { placement, handoffs } = threads;
    const { scheduler, trace } = this.cluster.world;
    const wanted = chosen.filter((slot) => placement.ownerOf(slot) !== to);
    if (handoffs.isInProgress || wanted.length === 0) return;
    const from = placement.ownerOf(pick(random, wanted));
    const slots = [...new Set(wanted)].filter((slot) => placement.ownerOf(slot) === from);
    const beganMs = scheduler.nowMs;
    const { stalled } = threads;
    let released = 0;
    threads.onReport = (report) => {
      if (report.kind === 'slotsReleased') {
        // A real thread can be suspended between looking up the owner and sending its write, which a simulated one cannot.
        if (stalled?.life.isAlive === true && threads.stalled === stalled)
          throw new InvariantViolated(
            'every shard has run before a slot is released',
            `${stalled.index} of ${node.id}`,
          );
        released += report.slots.length;
        this.countReleased(node, report.replicas);
      } else if (report.kind === 'releaseEnded' && released < slots.length) {
        const isLate = scheduler.nowMs - beganMs >= handoffLimits.drainMs;
        this.count(isLate ? 'handoff refused: timed out' : 'handoff refused: pinned');
      }
    };
    trace.note(`${node.id}: handoff of slots ${slots} from shard ${from} to ${to}`);
    this.moves.set(threads, { from, to, elapsedMs: 0 });
    handoffs.begin(from, to, slots, (movedSlots) => {
      this.moves.delete(threads);
      trace.note(`${node.id}: handoff ends, ${movedSlots} slots have moved`);
      const unsettled = slots.find((slot) => placement.settledOwnerOf(slot) < 0);
      if (unsettled !== undefined) throw new InvariantViolated('slots are settled between handoffs', `${unsettled}`);
      if (movedSlots > 0) moved();
      if (movedSlots > 0 && this.plan.isFaultless) this.count('handoff in a run without faults');
    });
    const anyShard = (): number => random.below(placement.runningShards);
    const soonMs = (): number => random.below(random.oneIn(4) ? 20_000 : 1_500) / 1_000;
    if (random.oneIn(8)) scheduler.after(soonMs(), () => threads.stall(anyShard(), random.below(80)));
    if (random.oneIn(6)) scheduler.after(soonMs(), () => this.kill(node, threads, anyShard()));
  }

  private kill(node: SimulatedNode, threads: SeveralShards, index: number): void {
    const { trace, isCalm } = this.cluster.world;
    if (!this.plan.killsShards || isCalm || threadsOf(node) !== threads || !threads.kill(index)) return;
    trace.note(`${node.id}: shard ${index} dies`);
    const move = this.moves.get(threads);
    if (move === undefined) return;
    if (index === move.from) this.count('handoff: the old owner dies');
    else this.count(index === move.to ? 'handoff: the new owner dies' : 'handoff: another shard dies');
  }

  private chooseSlots({ data }: SimulatedNode, { placement }: SeveralShards): Slot[] {
    const { random } = this;
    const others = [...internalTopics, 'unclean', recreatedTopic, recreatedTopic, `t${random.below(20)}`];
    return Array.from({ length: 1 + random.below(4) }).flatMap(() => {
      const topic = random.oneIn(3) ? pick(random, others) : dataTopic;
      const index = random.below(topic === dataTopic ? this.cluster.setup.dataPartitions : 2);
      if (this.movesOnlySleeping && data!.isOpen(data!.rowOf(topic, index))) return [];
      return [placement.slotOf(topicNameHashOfString(topic), index)];
    });
  }

  private countReleased({ id, data }: SimulatedNode, { rows, open }: ReleasedReplicas): void {
    const { partitions, runtime } = data!.columns;
    for (const row of rows) {
      const role = partitions.leader(row) === id ? 'leader' : 'follower';
      const log = open.find((replica) => replica.row === row)?.log;
      if ([0, 1].some((index) => data!.rowOf(recreatedTopic, index) === row))
        this.count('handoff of a recreated topic');
      if (log === undefined) {
        if (runtime.logEndOffset(row) > 0) this.count(`handoff of a sleeping ${role}`);
        continue;
      }
      this.count(`handoff of a ${role}`);
      if (log.offsets.highestTieredOffset >= 0) this.count('handoff with tiered segments');
      if (log.segments.slice(0, -1).some(({ fields }) => !fields.isFlushed))
        this.count('handoff with unflushed sealed segments');
      if (
        ProducerTable.import(log.producers.table)
          .entries()
          .some(([, entry]) => entry.currentTxnFirstOffset >= 0)
      )
        this.count('handoff with an open transaction');
    }
  }

  private count(path: Path): void {
    this.cluster.world.coverage.count(path);
  }
}

function threadsOf({ data }: SimulatedNode): SeveralShards | undefined {
  return data?.threads instanceof SeveralShards ? data.threads : undefined;
}

function checkOwners({ id }: SimulatedNode, threads: SeveralShards): void {
  const { placement } = threads;
  for (let index = 0; index <= placement.runningShards; index++) {
    for (const { identity, name } of threads.shardAt(index)?.replicas.table.live() ?? []) {
      const slot = placement.slotOf(topicNameHashOfString(identity.topic), identity.partition);
      if (placement.isServedBy(slot, index)) continue;
      const detail = `${name} is open on shard ${index} of node ${id}; its owner is ${placement.ownerOf(slot)}`;
      throw new InvariantViolated('a partition is open only on its owner', detail);
    }
  }
}
