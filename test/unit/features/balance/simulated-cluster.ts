/** An in-memory cluster whose clock only advances in `sleep`. Reassignments follow the real controller's rules. */
import assert from 'node:assert/strict';
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { NoResponse } from '#client/errors.ts';
import type { OngoingReassignment, RejectedReassignment } from '#client/reassignments.ts';
import { completedReassignment, planReassignment } from '#engine/controller/reassignment.ts';
import {
  addingBrokers,
  type PlannedReassignment,
  type WeighedCluster,
  type WeighedPartition,
} from '#features/balance/model.ts';
import type { ClusterProgress, ReassignableCluster } from '#features/balance/reassignable-cluster.ts';
import type { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { fraction } from './clusters.ts';

interface Copying extends OngoingReassignment {
  /** The bytes that each new replica has yet to copy. */
  readonly lackingBytes: Map<number, number>;
}

export class SimulatedCluster implements ReassignableCluster {
  readonly partitions: Map<string, WeighedPartition>;
  readonly moving = new Map<string, Copying>();
  readonly down = new Set<number>();
  /** When each change of replicas began, and when it ended. */
  readonly begun: { readonly name: string; readonly atMs: number }[] = [];
  readonly finished: string[] = [];
  throttledNames = new Set<string>();
  rate = Infinity;
  /** Each broker's replication bandwidth. */
  networkBytesPerSecond = Infinity;
  /** The maximum relative error of each measurement. */
  noise = 0;
  responseTimeMs: () => number = () => 1;
  /** Fails all calls, as if the command's process had died or could not reach the cluster. */
  isCutOff = false;
  private readonly brokers: WeighedCluster['brokers'];
  private readonly random: SeededRandom;
  private events: { readonly atMs: number; readonly happen: () => void }[] = [];
  private timeMs = 0;

  constructor({ brokers, partitions }: WeighedCluster, random: SeededRandom) {
    this.brokers = brokers;
    this.partitions = new Map(partitions.map((each) => [partitionName(each), each]));
    this.random = random;
  }

  get state(): WeighedCluster {
    const brokers = this.brokers.map((each) => ({ ...each, isUp: !this.down.has(each.id) }));
    return { brokers, partitions: [...this.partitions.values()] };
  }

  after(ms: number, happen: () => void): void {
    this.events.push({ atMs: this.timeMs + ms, happen });
  }

  withLease(work: () => Promise<void>): Promise<void> {
    return work();
  }

  forgetEvents(): void {
    this.events = [];
  }

  kill(id: number): void {
    this.down.add(id);
    for (const each of this.partitions.values())
      this.put(each, { inSync: each.inSync.filter((other) => other !== id) });
  }

  revive(id: number): void {
    this.down.delete(id);
    for (const [name, each] of this.partitions) {
      const isWhole = each.replicas.includes(id) && !((this.moving.get(name)?.lackingBytes.get(id) ?? 0) > 0);
      if (isWhole) this.put(each, { inSync: [...each.inSync, id] });
    }
  }

  put(old: WeighedPartition, change: Partial<WeighedPartition>): void {
    const now = { ...old, ...change };
    const leader = now.inSync.includes(now.leader)
      ? now.leader
      : (now.replicas.find((id) => now.inSync.includes(id)) ?? -1);
    this.partitions.set(partitionName(now), { ...now, leader });
  }

  nowMs(): number {
    return this.timeMs;
  }

  async sleep(ms: number): Promise<void> {
    this.timeMs += ms;
    this.copy(ms / 1000);
    const { due = [], later = [] } = Object.groupBy(this.events, ({ atMs }) => (atMs <= this.timeMs ? 'due' : 'later'));
    this.events = later;
    for (const { happen } of due) happen();
  }

  /** Transfers share the sending and receiving brokers' rates, minus the producers' traffic. */
  private copy(seconds: number): void {
    const flows = [...this.moving].flatMap(([name, { lackingBytes }]) => {
      const of = this.partitions.get(name)!;
      const open = [...lackingBytes.keys()].filter(
        (id) => !of.inSync.includes(id) && !this.down.has(id) && of.leader >= 0,
      );
      return open.map((to) => ({ name, of, to, lackingBytes }));
    });
    const [senders, receivers] = [Map.groupBy(flows, ({ of }) => of.leader), Map.groupBy(flows, ({ to }) => to)];
    const speedAmong = (all: typeof flows): number => {
      const live = all.reduce((sum, { of }) => sum + of.inBytesPerSecond, 0);
      return Math.min(this.rate - live, this.networkBytesPerSecond) / all.length;
    };
    for (const { name, of, to, lackingBytes } of flows) {
      const speed = Math.min(speedAmong(senders.get(of.leader)!), speedAmong(receivers.get(to)!));
      lackingBytes.set(to, Math.max(0, lackingBytes.get(to)! - speed * seconds));
      const now = this.partitions.get(name)!;
      if (lackingBytes.get(to) === 0) this.put(now, { inSync: [...now.inSync, to] });
    }
    for (const [name, { replicas, adding, removing }] of this.moving) {
      const now = this.partitions.get(name)!;
      const done = completedReassignment({
        replicas,
        addingReplicas: adding,
        removingReplicas: removing,
        isr: now.inSync,
      });
      if (done === null) continue;
      this.end(now, done.replicas);
      this.finished.push(name);
    }
  }

  private end(now: WeighedPartition, replicas: readonly number[]): void {
    const inSync = now.inSync.filter((id) => replicas.includes(id));
    const min = Math.min(now.minInSync, now.inSync.length);
    assert.ok(inSync.length >= min, `${partitionName(now)} falls below its minimum in sync`);
    this.moving.delete(partitionName(now));
    this.put(now, { replicas, inSync });
  }

  private arrive(): void {
    if (this.isCutOff) throw new NoResponse('unreachable', 'no broker can be reached');
  }

  async weigh(sampleMs: number): Promise<WeighedCluster> {
    await this.sleep(sampleMs);
    this.arrive();
    const noisy = (rate: number): number =>
      sampleMs === 0 ? 0 : rate * (1 + this.noise * (2 * fraction(this.random) - 1));
    const { brokers, partitions } = this.state;
    const measured = partitions.map((each) => {
      return {
        ...each,
        inBytesPerSecond: noisy(each.inBytesPerSecond),
        outBytesPerSecond: noisy(each.outBytesPerSecond),
      };
    });
    return { brokers, partitions: measured };
  }

  async readProgress(): Promise<ClusterProgress> {
    this.arrive();
    const lacking = [...this.moving].map(
      ([name, each]) => [name, each.lackingBytes.values().reduce((a, b) => a + b, 0)] as const,
    );
    return {
      up: new Set(this.brokers.map(({ id }) => id).filter((id) => !this.down.has(id))),
      partitions: new Map(this.partitions),
      moving: new Map(this.moving),
      lackingBytes: new Map(lacking),
      slowest: { broker: 1, ms: this.responseTimeMs() },
    };
  }

  async reassign(partitions: Parameters<ReassignableCluster['reassign']>[0]): Promise<RejectedReassignment[]> {
    this.arrive();
    for (const { topic, partition, replicas: target } of partitions) {
      const name = partitionName({ topic, partition });
      const now = this.partitions.get(name)!;
      if (target === null) {
        const { adding } = this.moving.get(name)!;
        this.end(
          now,
          now.replicas.filter((id) => !adding.includes(id)),
        );
        continue;
      }
      assert.ok(!this.moving.has(name), `${name} is moved twice at once`);
      assert.equal(new Set(target).size, now.replicas.length, `${name} changes its number of replicas`);
      const { replicas, addingReplicas: adding, removingReplicas: removing } = planReassignment(now.replicas, target);
      this.put(now, { replicas });
      this.begun.push({ name, atMs: this.timeMs });
      if (adding.length === 0) continue;
      assert.ok(this.throttledNames.has(name), `${name} is copied without a throttle`);
      const lackingBytes = new Map(adding.map((id) => [id, now.sizeBytes]));
      this.moving.set(name, { topic, partition, replicas, adding, removing, lackingBytes });
    }
    return [];
  }

  async elect(partitions: readonly TopicPartition[]): Promise<void> {
    this.arrive();
    for (const each of partitions) {
      const now = this.partitions.get(partitionName(each))!;
      if (now.inSync.includes(now.replicas[0])) this.put(now, { leader: now.replicas[0] });
    }
  }

  async throttled(): Promise<ReadonlySet<string>> {
    this.arrive();
    return this.throttledNames;
  }

  async throttle(moves: readonly PlannedReassignment[], bytesPerSecond: number): Promise<void> {
    this.arrive();
    assert.ok(moves.every((move) => addingBrokers(move).length > 0));
    this.throttledNames = new Set(moves.map(({ of }) => partitionName(of)));
    this.rate = moves.length === 0 ? Infinity : bytesPerSecond;
  }
}
