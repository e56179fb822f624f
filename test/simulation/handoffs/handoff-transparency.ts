import { offsetsTopic } from '#engine/broker/group-requests.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { dataTopic, topicOf } from '../workload/records.ts';

const invariant = 'a handoff is invisible';
const lookEveryMs = 20;
/** The time that brokers get to apply the image of the settled cluster. */
const settlingMs = 500;
/** Enough for a few stalled threads, and less than the wait of a follower's fetch. */
const maxCommitMs = 600;

/** No workload causes these errors at the leader of a healthy partition. */
const visibleErrors: ReadonlySet<unknown> = new Set([
  errorCode.UNKNOWN_SERVER_ERROR,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_ENOUGH_REPLICAS,
  errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
  errorCode.OFFSET_NOT_AVAILABLE,
]);

/** Checks a run whose only disturbances are handoffs, from the moment when its cluster has settled. */
export class HandoffTransparency {
  hasBegun = false;
  /** Set before the data topic is deleted. */
  isOver = false;
  private readonly cluster: Cluster;
  /** The epochs of each partition when it was first seen. */
  private readonly epochs = new Map<string, string>();
  /** An uncommitted end offset for each partition of the data topic. */
  private readonly uncommitted = new Map<number, { endOffset: number; sinceMs: number }>();

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  start(): void {
    const { scheduler } = this.cluster.world;
    if (this.cluster.isSettled) scheduler.after(settlingMs, () => this.check());
    else scheduler.after(lookEveryMs, () => this.start());
  }

  /** Called with each error code that a client receives for a partition of the data topic. */
  onResponse(nodeId: number, index: number, code: unknown): void {
    const { world } = this.cluster;
    if (!this.hasBegun || this.isOver || !visibleErrors.has(code) || world.partitions.newest(index)?.leader !== nodeId)
      return;
    // The tier's bucket fails in every run.
    if (code === errorCode.KAFKA_STORAGE_ERROR && world.tier !== undefined) return;
    world.fail(new InvariantViolated(invariant, `node ${nodeId} returns ${errorName(code as number)} for ${index}`));
  }

  /** Calls `onResponse` for each partition in a decoded response of any API. */
  responded(nodeId: number, part: unknown): void {
    if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return;
    const fields = part as Readonly<Record<string, unknown>>;
    if (typeof fields.name === 'string' && fields.name !== '' && fields.name !== dataTopic) return;
    const index = fields.partitionIndex ?? fields.index;
    if (typeof index === 'number') this.onResponse(nodeId, index, fields.errorCode);
    for (const value of Object.values(fields)) this.responded(nodeId, value);
  }

  private check(): void {
    if (this.isOver) return;
    this.hasBegun = true;
    for (const name of [dataTopic, offsetsTopic, transactionTopic]) this.checkEpochs(name);
    for (let index = 0; index < this.cluster.setup.dataPartitions; index++) this.checkCommits(index);
    this.cluster.world.scheduler.after(lookEveryMs, () => this.check());
  }

  /** The partition epoch grows with each change of the ISR. With the same leader epoch, a group keeps its coordinator. */
  private checkEpochs(name: string): void {
    const image = this.cluster.leadersImage;
    const topic = image && topicOf(image, name);
    if (topic === undefined) return;
    for (const [index, { leaderEpoch, partitionEpoch }] of image!.committed.partitions(topic)!.states().entries()) {
      const key = `${name}-${index}`;
      const now = `leader epoch ${leaderEpoch}, partition epoch ${partitionEpoch}`;
      const before = this.epochs.get(key) ?? now;
      if (before !== now) throw new InvariantViolated(invariant, `${key} had ${before}, and has ${now}`);
      this.epochs.set(key, now);
    }
  }

  /** Followers must fetch promptly, even if they were asleep. */
  private checkCommits(index: number): void {
    const { partitions, scheduler } = this.cluster.world;
    const { data } = this.cluster.node(partitions.newest(index)!.leader);
    const { runtime } = data!.columns;
    const row = data!.rowOf(dataTopic, index);
    const waiting = this.uncommitted.get(index);
    if (waiting === undefined || runtime.highWatermark(row) >= waiting.endOffset) {
      this.uncommitted.set(index, { endOffset: runtime.logEndOffset(row), sinceMs: scheduler.nowMs });
    } else if (scheduler.nowMs - waiting.sinceMs > maxCommitMs) {
      throw new InvariantViolated(invariant, `offset ${waiting.endOffset} of ${index} waits for followers too long`);
    }
  }
}
