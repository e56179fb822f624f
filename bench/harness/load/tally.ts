/** Counters shared by a thread's producers and consumers. */
import { Histogram } from './histogram.ts';
import { type DueRecords, Ledger, type UnreadBatch } from './ledger.ts';

/** Cells in shared memory, which the main thread samples for the progress line and the time series. */
export const liveCell = { produced: 0, consumed: 1, maxLatencyMs: 2 } as const;
export const liveCellCount = 3;

export class Tally {
  /** One for each subscription. */
  readonly ledgers: readonly Ledger[];
  readonly produceLatency = new Histogram();
  readonly endToEndLatency = new Histogram();
  sentBytes = 0;
  /** The uncompressed size of the values sent. */
  valueBytes = 0;
  /** The longest throttle time in a response. */
  throttleMs = 0;
  /** Fetches for which a broker declined to create a session. */
  sessionlessFetches = 0;
  produced = 0;
  consumed = 0;
  /** Records that were due, but had not been sent when the round ended. */
  unsent = 0;
  retriedBatches = 0;
  requestsInFlight = 0;
  lastProducedMs = 0;
  lastConsumedMs = 0;
  /** The latencies of records that were due earlier are not counted. */
  measuredFromMs = 0;
  private readonly live: Float64Array;

  constructor(partitions: number, subscriptions: number, live: Float64Array) {
    this.ledgers = Array.from({ length: subscriptions }, () => new Ledger(partitions));
    this.live = live;
  }

  sent(partition: number, crc: number, batch: UnreadBatch): void {
    this.sentBytes += batch.sizeBytes;
    for (const ledger of this.ledgers) ledger.sent(partition, crc, batch);
  }

  acknowledged(batch: DueRecords, nowMs: number): void {
    this.produced += batch.records;
    this.live[liveCell.produced] += batch.records;
    this.lastProducedMs = nowMs;
    this.addLatencies(this.produceLatency, batch, nowMs);
  }

  read(batch: UnreadBatch, nowMs: number): void {
    this.consumed += batch.records;
    this.live[liveCell.consumed] += batch.records;
    this.lastConsumedMs = nowMs;
    this.addLatencies(this.endToEndLatency, batch, nowMs);
  }

  /** Records that were never sent are counted with their waiting time so far as their latency. */
  abandoned(due: DueRecords, nowMs: number): void {
    this.unsent += due.records;
    for (const histogram of [this.produceLatency, this.endToEndLatency]) this.addLatencies(histogram, due, nowMs);
  }

  throttled(ms: number): void {
    this.throttleMs = Math.max(this.throttleMs, ms);
  }

  private addLatencies(histogram: Histogram, { records, firstDueMs, intervalMs }: DueRecords, nowMs: number): void {
    const { live } = this;
    const earlyMs = this.measuredFromMs - firstDueMs;
    const skipped = earlyMs <= 0 ? 0 : Math.ceil(earlyMs / intervalMs);
    if (skipped >= records) return;
    const latencyMs = nowMs - firstDueMs - skipped * intervalMs;
    histogram.addSeries(latencyMs, intervalMs, records - skipped);
    if (intervalMs > 0 && latencyMs > live[liveCell.maxLatencyMs]) live[liveCell.maxLatencyMs] = latencyMs;
  }
}
