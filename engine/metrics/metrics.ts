import {
  type CounterName,
  cellStart,
  countedApis,
  countedErrorCodes,
  countedListeners,
  countedVersions,
  counterNames,
  fetchConsumerKey,
  fetchFollowerKey,
  type GaugeName,
  gaugeNames,
  histogramCell,
  listenerCells,
  lowestErrorCode,
  type MetricTimer,
  scalarCell,
  timerNames,
  topicCell,
} from './cell-layout.ts';
import { eachErrorCode } from './error-codes.ts';
import { bucketOf } from './latency-buckets.ts';
import { TopicCells } from './topic-cells.ts';

export type MetricName = CounterName;

/** How many topics have counters of their own on each thread, unless configured. */
const defaultTopics = 1000;

/** Written out so that V8 treats these as constants: every request uses them. */
const hotCell = {
  requests: scalarCell.requests,
  producedBytes: scalarCell.producedBytes,
  producedRecords: scalarCell.producedRecords,
  producedBatches: scalarCell.producedBatches,
  produceRequests: scalarCell.produceRequests,
  failedProduceRequests: scalarCell.failedProduceRequests,
  fetchRequests: scalarCell.fetchRequests,
  fetchedBytes: scalarCell.fetchedBytes,
  failedFetchRequests: scalarCell.failedFetchRequests,
  copiedBytes: scalarCell.copiedBytes,
} as const;

/** The topic check for threads without metadata, which treats every topic row as reused. */
const noTopics = (): boolean => false;

/**
 * Counters of one thread, in cells that every thread may read. Each cell has one writer, so counting costs a load and a
 * store; a reader adds up the threads. 64-bit floats are exact up to 2^53. A restarted thread continues in the cells of
 * the one that died.
 */
export class Metrics {
  readonly cells: Float64Array;
  /** The names of listeners that are counted separately, in the order of `listeners`. */
  listeners: readonly string[] = [];
  private readonly topics: TopicCells;

  constructor(buffer: SharedArrayBuffer, isCurrentTopic: (topicRow: number, generation: number) => boolean = noTopics) {
    this.cells = new Float64Array(buffer);
    this.topics = new TopicCells(this.cells, isCurrentTopic);
  }

  static allocate(topics: number = defaultTopics): SharedArrayBuffer {
    return new SharedArrayBuffer((cellStart.topics + (topics + 1) * topicCell.each) * 8);
  }

  add(name: CounterName, amount: number): void {
    this.cells[scalarCell[name]]! += amount;
  }

  set(name: GaugeName, value: number): void {
    this.cells[scalarCell[name]] = value;
  }

  // --- requests

  countRequest(apiKey: number, version: number): void {
    const { cells } = this;
    cells[hotCell.requests]! += 1;
    if (apiKey >= countedApis || version >= countedVersions) return;
    cells[cellStart.requests + apiKey * countedVersions + version]! += 1;
  }

  /** Additionally counts a Fetch as a consumer fetch or a follower fetch. */
  countFetchOf(isReplica: boolean, version: number): void {
    if (version >= countedVersions) return;
    const key = isReplica ? fetchFollowerKey : fetchConsumerKey;
    this.cells[cellStart.requests + key * countedVersions + version]! += 1;
  }

  countError(apiKey: number, code: number): void {
    const { cells } = this;
    const at = code - lowestErrorCode;
    if (apiKey < countedApis && at >= 0 && at < countedErrorCodes) {
      cells[cellStart.errors + apiKey * countedErrorCodes + at]! += 1;
    }
  }

  /** Counts all error codes in a response, at every level, 0 included. */
  countErrorsIn(apiKey: number, response: object): void {
    eachErrorCode(response, (code) => this.countError(apiKey, code));
  }

  /** Records a request's total time, from its last byte to the response's write, and its queue time. */
  countTimes(apiKey: number, totalMs: number, queueMs: number): void {
    if (apiKey < 0 || apiKey >= countedApis) return;
    this.time(cellStart.totalTimes + apiKey * histogramCell.each, totalMs);
    this.time(cellStart.queueTimes + apiKey * histogramCell.each, queueMs);
  }

  countTurn(ms: number): void {
    this.time(cellStart.turnTimes, ms);
  }

  countFlush(ms: number): void {
    this.time(cellStart.flushTimes, ms);
  }

  countJournalWrite(bytes: number, ms: number): void {
    this.add('journalWrittenBytes', bytes);
    this.time(cellStart.journalTimes, ms);
  }

  /** Counts the time from writing a metadata record to its commit. */
  countCommit(ms: number): void {
    this.time(cellStart.commitTimes, ms);
  }

  countTime(timer: MetricTimer, ms: number): void {
    this.time(cellStart.timers + timerNames.indexOf(timer) * histogramCell.each, ms);
  }

  // --- topics

  /** A batch is about to be written to the log. */
  countAppended(topicRow: number, generation: number, bytes: number, records: number): void {
    const { cells } = this;
    cells[hotCell.producedBytes]! += bytes;
    cells[hotCell.producedRecords]! += records;
    cells[hotCell.producedBatches]! += 1;
    const start = this.topics.of(topicRow, generation);
    cells[start + topicCell.bytesIn]! += bytes;
    cells[start + topicCell.records]! += records;
  }

  /** A follower has staged a batch. */
  countReplicated(bytes: number): void {
    this.cells[hotCell.copiedBytes]! += bytes;
  }

  /** A partition's part of a Produce request has completed. */
  countProduce(topicRow: number, generation: number, hasFailed: boolean): void {
    const { cells } = this;
    cells[hotCell.produceRequests]! += 1;
    const start = this.topics.of(topicRow, generation);
    cells[start + topicCell.produceRequests]! += 1;
    if (!hasFailed) return;
    cells[hotCell.failedProduceRequests]! += 1;
    cells[start + topicCell.failedProduceRequests]! += 1;
  }

  /** A partition's part of a Fetch request has completed. */
  countFetch(topicRow: number, generation: number, bytes: number, hasFailed: boolean): void {
    const { cells } = this;
    cells[hotCell.fetchRequests]! += 1;
    cells[hotCell.fetchedBytes]! += bytes;
    const start = this.topics.of(topicRow, generation);
    cells[start + topicCell.fetchRequests]! += 1;
    cells[start + topicCell.bytesOut]! += bytes;
    if (!hasFailed) return;
    cells[hotCell.failedFetchRequests]! += 1;
    cells[start + topicCell.failedFetchRequests]! += 1;
  }

  // --- connections

  connectionOpened(listener: string): void {
    this.add('acceptedConnections', 1);
    this.add('openConnections', 1);
    this.countListener(listener, listenerCells.accepted);
  }

  /** A new connection has waited for a connection limit. */
  connectionBlocked(listener: string, ms: number): void {
    this.countListener(listener, listenerCells.blockedMs, ms);
  }

  connectionClosed(listener: string): void {
    this.add('closedConnections', 1);
    this.add('openConnections', -1);
    this.countListener(listener, listenerCells.closed);
  }

  /** Resets the gauges of a dead thread, and counts its connections as closed. */
  died(): void {
    this.add('closedConnections', this.cells[scalarCell.openConnections]!);
    this.cells[scalarCell.openConnections] = 0;
    for (let listener = 0; listener < countedListeners; listener++) {
      const at = cellStart.listeners + listener * listenerCells.each;
      this.cells[at + listenerCells.closed] = this.cells[at + listenerCells.accepted]!;
    }
    for (const name of gaugeNames) this.set(name, 0);
  }

  /** The sum over the cells of several threads. */
  static total(buffers: readonly SharedArrayBuffer[]): Record<CounterName, number> {
    const cells = buffers.map((buffer) => new Float64Array(buffer));
    return Object.fromEntries(
      counterNames.map((name) => [name, Math.round(cells.reduce((sum, thread) => sum + thread[scalarCell[name]]!, 0))]),
    ) as Record<CounterName, number>;
  }

  private countListener(listener: string, cell: number, amount = 1): void {
    const index = this.listeners.indexOf(listener);
    if (index < 0 || index >= countedListeners) return;
    this.cells[cellStart.listeners + index * listenerCells.each + cell]! += amount;
  }

  private time(start: number, ms: number): void {
    const { cells } = this;
    cells[start + bucketOf(ms)]! += 1;
    cells[start + histogramCell.sumMs]! += ms;
  }
}
