import type { Clock } from '#engine/base/clock.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Append } from '#engine/replica/appending/append.ts';
import { AppendQueue } from '#engine/replica/appending/append-queue.ts';
import type { AppendTarget } from '#engine/replica/appending/append-target.ts';
import type { ReplicaHost } from '#engine/replica/common/host.ts';
import { WaitingAppends } from '#engine/replica/leading/waiting-appends.ts';
import { FetchWaiters } from '#engine/replica/partition/fetch-waiters.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { validationConfig } from '../../support/samples/validation-config.ts';
import { LeaderLog } from './leader-log.ts';

const validation = validationConfig();
/** The typical time for a batch to reach the whole ISR. */
const replicationMs = 6;

/** The state of a partition that the controller and all replicas share. */
export class SharedPartition {
  readonly topic: string;
  readonly index: number;
  readonly row: number;
  leader: number;
  leaderEpoch = 0;
  /** The number of batches that the whole ISR has, and therefore every future leader. */
  committed: number;
  /** Whether replicas are missing, in which case nothing is committed until they return. */
  isShort = false;
  readonly #first: readonly Uint8Array[];
  #last: LedPartition | null = null;

  /** @param first the partition's initial batches. */
  constructor(topic: string, index: number, row: number, leader: number, first: readonly Uint8Array[]) {
    this.#first = first;
    this.committed = first.length;
    this.topic = topic;
    this.index = index;
    this.row = row;
    this.leader = leader;
  }

  /** Makes followers replicate from this leader, unless they already know a newer one. */
  handTo(next: LedPartition): void {
    if (next.leaderEpoch > (this.#last?.leaderEpoch ?? -1)) this.#last = next;
  }

  isLedBy(led: LedPartition): boolean {
    return this.#last === led;
  }

  /** The batches of the next leader: all committed ones, and some of the others. */
  batchesOfNext(random: SeededRandom): readonly Uint8Array[] {
    const batches = this.#last?.log.batches ?? this.#first;
    return batches.slice(0, this.committed + random.below(batches.length - this.committed + 1));
  }
}

export interface LedPartitionOptions {
  readonly shared: SharedPartition;
  readonly leaderEpoch: number;
  /** Whether the node has followed another leader since it started. */
  readonly hasFollowed: boolean;
  readonly host: Pick<ReplicaHost, 'checksum' | 'clock' | 'compression' | 'logger' | 'needsSubmit'>;
  readonly random: SeededRandom;
}

/** A leader replica, which runs the engine's append queue over an in-memory log. */
export class LedPartition {
  readonly log: LeaderLog;
  readonly shared: SharedPartition;
  readonly leaderEpoch: number;
  readonly hasLog = true;
  readonly markersKnownSinceMs: number;
  readonly validation = validation;
  readonly waiters = new FetchWaiters();
  readonly name: string;
  readonly identity: { readonly row: number };
  readonly #waiting: WaitingAppends;
  readonly #queue: AppendQueue;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  isOver = false;

  constructor({ shared, leaderEpoch, hasFollowed, host, random }: LedPartitionOptions) {
    const { clock } = host;
    this.shared = shared;
    this.leaderEpoch = leaderEpoch;
    this.name = `${shared.topic}-${shared.index}`;
    this.identity = { row: shared.row };
    this.log = new LeaderLog(shared.batchesOfNext(random));
    this.#clock = clock;
    this.#random = random;
    this.markersKnownSinceMs = hasFollowed ? clock.monotonicMs() : 0;
    this.#waiting = new WaitingAppends(clock);
    this.#queue = new AppendQueue(this as unknown as AppendTarget, host as ReplicaHost);
    shared.handTo(this);
    this.#replicate();
  }

  append(append: Append): void {
    this.#queue.push(append);
  }

  appendError({ acks }: Append): number {
    if (this.isOver) return errorCode.NOT_LEADER_OR_FOLLOWER;
    return this.shared.isShort && acks === -1 ? errorCode.NOT_ENOUGH_REPLICAS : 0;
  }

  countAppended(): void {
    // These values are not used.
  }

  written(appends: readonly Append[]): void {
    if (this.isOver) {
      for (const append of appends) append.fail(errorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    for (const append of appends) this.#waiting.add(append);
    this.#replicate();
  }

  #replicate(): void {
    const count = this.log.batches.length;
    const end = this.log.nextOffset;
    const delayMs = this.#random.oneIn(20) ? this.#random.below(300) : 1 + this.#random.below(replicationMs);
    this.#clock.schedule(delayMs, () => this.#commit(count, end));
  }

  #commit(count: number, end: number): void {
    const { shared, log } = this;
    if (this.isOver || !shared.isLedBy(this) || end < log.highWatermark) return;
    if (shared.isShort) {
      this.#replicate();
      return;
    }
    shared.committed = Math.max(shared.committed, count);
    log.moveTo(end);
    this.#waiting.reached(end, 0);
    this.waiters.notify();
  }

  /** Called when this node learns that it is no longer the leader. */
  end(): void {
    this.isOver = true;
    this.#queue.submit();
    this.#waiting.failAll(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.waiters.notify();
  }

  // The interface that the reader of an internal topic uses

  whenOpen(action: () => void): void {
    action();
  }

  readError(): number {
    return this.isOver ? errorCode.NOT_LEADER_OR_FOLLOWER : 0;
  }

  hasLeft(_log: PartitionLog, _error: Error): boolean {
    return false;
  }
}
