/**
 * A producer's records for the partitions that one broker led when the round began. Each queue has its own schedule and
 * its own retries, so a slow broker delays only its own records.
 */
import type { KnownCluster } from '#client/cluster.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchCrc } from '#engine/protocol/records/batch-view.ts';
import { headerFor, type PrebuiltBatches } from './batches.ts';
import type { LeaderConnections } from './leaders.ts';
import type { UnreadBatch } from './ledger.ts';
import { type OutgoingBatch, produce } from './produce-request.ts';
import { Rotation } from './rotation.ts';
import { Schedule } from './schedule.ts';
import type { Tally } from './tally.ts';
import type { LoadPartition, Workload } from './workload.ts';

/** The default of `max.request.size`. */
export const maxRequestBytes = 1024 * 1024;
const never = Number.POSITIVE_INFINITY;

/** State shared by a thread's producers. */
export interface ProducerContext {
  readonly cluster: KnownCluster;
  readonly workload: Workload;
  readonly partitions: readonly LoadPartition[];
  readonly batches: PrebuiltBatches;
  readonly tally: Tally;
  /** Whether the limits on disk use and on the backlog allow another request. */
  maySend(): boolean;
  /** Called when a producer may be able to send again. */
  wake(): void;
  fail(error: unknown): void;
}

/** State shared by a producer's queues. */
export interface QueueOwner {
  readonly index: number;
  readonly leaders: LeaderConnections;
  readonly inFlightByLeader: Map<number, number>;
  /** Both are -1 without idempotence. */
  producerId: number;
  producerEpoch: number;
}

interface SentBatch extends OutgoingBatch, UnreadBatch {
  /** The index in the context's partitions. */
  readonly slot: number;
}

export class LeaderQueue {
  /** Indexes in the context's partitions. */
  readonly slots: readonly number[];
  schedule = new Schedule(0, 0, 0);
  private readonly context: ProducerContext;
  private readonly producer: QueueOwner;
  private readonly partitions: readonly LoadPartition[];
  private readonly rotation: Rotation;
  private readonly sequences: Int32Array;
  private inFlight = 0;
  private batchCount = 0;
  /** No record is ready before this time. */
  private nextSendMs = Number.NEGATIVE_INFINITY;
  /** The number of records whose linger time has elapsed, and how many of them go into each batch. */
  private readyRecords = 0;
  private recordsPerBatch = 0;
  /** After a failure, nothing new is sent until these batches are acknowledged. */
  private failed: SentBatch[] | null = null;

  /** `startShare` selects the first partition, as a fraction of the queue's partition list. */
  constructor(context: ProducerContext, producer: QueueOwner, slots: readonly number[], startShare: number) {
    this.context = context;
    this.producer = producer;
    this.slots = slots;
    this.partitions = slots.map((slot) => context.partitions[slot]);
    this.sequences = new Int32Array(slots.length);
    this.rotation = new Rotation(this.partitions, Math.floor(startShare * slots.length));
  }

  start(schedule: Schedule): void {
    this.schedule = schedule;
    this.nextSendMs = Number.NEGATIVE_INFINITY;
    this.readyRecords = 0;
  }

  get isIdle(): boolean {
    return this.inFlight === 0 && this.failed === null;
  }

  /** Sends all ready records. Returns the time of the next send, or Infinity if the queue is waiting for an event. */
  send(nowMs: number): number {
    if (nowMs < this.nextSendMs) return this.nextSendMs;
    const { workload, batches } = this.context;
    const { schedule, partitions } = this;
    while (this.failed === null && !schedule.isFinished(nowMs)) {
      const { leader } = partitions[this.rotation.next!];
      if ((this.producer.inFlightByLeader.get(leader) ?? 0) >= workload.maxInFlight) return never;
      if (this.readyRecords === 0) {
        const spread = workload.isKeyed ? partitions.length : 1;
        const fullCount = spread * batches.maxRecords;
        const dueCount = schedule.dueCount(nowMs);
        const lingeredMs = schedule.dueMs() + workload.lingerMs;
        if (dueCount === 0 || (dueCount < fullCount && nowMs < lingeredMs)) {
          this.nextSendMs = Math.min(lingeredMs, schedule.dueMs(fullCount - 1));
          return this.nextSendMs;
        }
        const isSingle = !workload.isKeyed && workload.batchBytes === 0;
        this.readyRecords = isSingle ? 1 : Math.min(dueCount, partitions.length * batches.maxRecords);
        this.recordsPerBatch = Math.min(batches.maxRecords, Math.ceil(this.readyRecords / spread));
      }
      if (!this.context.maySend()) return never;
      this.sendRequest(leader, this.takeBatches(leader, nowMs)).catch(this.context.fail);
    }
    return never;
  }

  /** Takes at most one batch per partition for a request, like Apache Kafka's producer. */
  private takeBatches(leader: number, nowMs: number): SentBatch[] {
    const { workload, batches } = this.context;
    const { producerId, producerEpoch, index: producer } = this.producer;
    const { partitions, schedule, sequences, rotation } = this;
    const taken: SentBatch[] = [];
    const timestampMs = Date.now();
    let requestBytes = 0;
    do {
      const prebuilt = batches.take(Math.min(this.recordsPerBatch, this.readyRecords));
      const { bytes, records } = prebuilt;
      const at = rotation.take();
      const sequence = producerId < 0 ? -1 : sequences[at];
      taken.push({
        slot: this.slots[at],
        partition: partitions[at],
        producer,
        intervalMs: schedule.intervalMs,
        prebuilt,
        header: headerFor(prebuilt, { timestampMs, producerId, producerEpoch, sequence }),
        number: this.batchCount++,
        records,
        sizeBytes: bytes.length,
        firstDueMs: schedule.take(records, nowMs),
      });
      sequences[at] = (sequences[at] + records) & 0x7fff_ffff;
      requestBytes += bytes.length;
      this.readyRecords -= records;
    } while (
      this.readyRecords >= (workload.isKeyed ? 1 : this.recordsPerBatch) &&
      requestBytes + taken[0].sizeBytes <= maxRequestBytes &&
      rotation.next !== undefined &&
      partitions[rotation.next].leader === leader
    );
    rotation.endRequest();
    // Unkeyed records that do not fill another batch keep lingering.
    if (!workload.isKeyed) this.readyRecords = 0;
    return taken;
  }

  private async sendRequest(leader: number, batches: readonly SentBatch[]): Promise<void> {
    const { tally } = this.context;
    for (const { slot, header, prebuilt, records, sizeBytes, firstDueMs, intervalMs, producer, number } of batches) {
      tally.sent(slot, batchCrc(header, 0), { records, sizeBytes, firstDueMs, intervalMs, producer, number });
      tally.valueBytes += prebuilt.valueBytes;
    }
    this.countInFlight(leader, 1);
    // The error can be dropped here, because the retry reports it if it persists.
    const codes = await this.produce(leader, batches).catch(() => null);
    this.countInFlight(leader, -1);
    const nowMs = performance.now();
    for (const [index, batch] of batches.entries()) {
      if (codes?.[index] === errorCode.NONE) tally.acknowledged(batch, nowMs);
      else (this.failed ??= []).push(batch);
    }
    if (this.failed !== null && this.inFlight === 0) await this.retry(this.failed);
    this.context.wake();
  }

  private async produce(leader: number, batches: readonly SentBatch[]): Promise<readonly number[]> {
    const { workload, cluster, tally } = this.context;
    const broker = this.producer.leaders.to(leader);
    if (broker === undefined) throw new KafkaError(errorCode.NOT_LEADER_OR_FOLLOWER, 'Produce');
    const settings = { acks: workload.acks, timeoutMs: cluster.settings.requestTimeoutMs };
    const { codes, throttleTimeMs } = await produce(broker, batches, settings);
    tally.throttled(throttleTimeMs);
    return codes;
  }

  private async retry(failed: SentBatch[]): Promise<void> {
    const { tally } = this.context;
    tally.retriedBatches += failed.length;
    failed.sort((a, b) => b.number - a.number);
    await withRetries(async () => {
      await this.producer.leaders.reconnect();
      for (let batch = failed.at(-1); batch !== undefined; batch = failed.at(-1)) {
        const { topic, partition, leader } = batch.partition;
        const [code] = await this.produce(leader, [batch]);
        if (code !== errorCode.DUPLICATE_SEQUENCE_NUMBER) throwIfError(code, `producing to ${topic}-${partition}`);
        tally.acknowledged(batch, performance.now());
        failed.pop();
      }
    });
    this.failed = null;
  }

  private countInFlight(leader: number, change: number): void {
    const { inFlightByLeader } = this.producer;
    inFlightByLeader.set(leader, (inFlightByLeader.get(leader) ?? 0) + change);
    this.inFlight += change;
    this.context.tally.requestsInFlight += change;
  }
}
