import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { ShareSettings } from '../../share/partition/settings.ts';
import type { SharePartition } from '../../share/partition/share-partition.ts';
import type { FetchQueue } from './fetch-queue.ts';
import { ReadAhead, type ReadAheadPool } from './read-ahead.ts';
import { type Page, readPage, waitsForTier } from './read-page.ts';
import type { FetchQueueEntry } from './waiting-fetch.ts';

const minReadBytes = 256 * 1024;
const tierPageBytes = 1024 * 1024;
/** Released records may lie far before the new ones. This limits how much of the log between them one fetch reads. */
const maxBytesAfterReturned = 1024 * 1024;
/** The dispatcher yields after this many consecutive reads. */
const readsAtOnce = 16;

export interface RecordDispatcherOptions {
  readonly partition: Partition;
  readonly records: SharePartition;
  readonly queue: FetchQueue;
  readonly aheads: ReadAheadPool;
  readonly clock: Clock;
  settings(): ShareSettings;
  /** `dispatch` can continue. */
  resume(): void;
}

/**
 * Distributes the records of one share partition to the fetches in its queue, and reads the log for that. It is either
 * serving or waiting for its one read, until it is closed. Records are acquired only from the bytes that it has read,
 * so every acquired record can be sent.
 */
export class RecordDispatcher {
  readonly ahead: ReadAhead;
  private readonly options: RecordDispatcherOptions;
  private isReading = false;
  private isClosed = false;
  private readsCommitted = false;
  /** The last read that returned nothing, which is not retried. */
  private emptyRead = { from: -1, bound: -1 };

  constructor(options: RecordDispatcherOptions) {
    this.options = options;
    this.ahead = new ReadAhead(options.aheads);
  }

  readableBytes(): number {
    const from = this.options.records.nextOffset();
    const { log } = this.options.partition;
    const first = Math.max(from, log.logStartOffset);
    if (from < 0 || first >= this.bound()) return 0;
    return first < log.localLogStartOffset ? Number.POSITIVE_INFINITY : log.reader.bytesBetween(first, this.bound());
  }

  /** Serves the queued fetches in order. Returns false if it must wait for a read, after which it calls `resume`. */
  dispatch(): boolean {
    const { records, queue, partition, clock } = this.options;
    const { logStartOffset } = partition.log;
    records.hasDelayedRecords = partition.delays !== null;
    if (logStartOffset > records.startOffset) records.skip(records.startOffset, logStartOffset);
    for (let index = 0, reads = 0; !this.isReading && index < queue.entries.length; ) {
      const entry = queue.entries[index]!;
      const from = records.nextOffset();
      const bound = this.bound();
      if (from < 0 || from >= bound) break;
      if (!entry.fetch.wants()) index += 1;
      else if (!this.mustRead(entry, from, bound) || this.waitsForTier(from)) {
        index = this.serve(entry, from) ? 0 : index + 1;
      } else if (++reads <= readsAtOnce) this.read(entry, from, bound);
      else {
        this.isReading = true;
        clock.schedule(0, () => this.readEnded());
      }
    }
    return !this.isReading;
  }

  close(): void {
    this.isClosed = true;
    this.ahead.clear();
  }

  private bound(): number {
    const { partition, settings } = this.options;
    const { readsCommitted } = settings();
    if (readsCommitted !== this.readsCommitted) this.ahead.clear();
    this.readsCommitted = readsCommitted;
    return readsCommitted ? partition.log.lastStableOffset : partition.log.highWatermark;
  }

  private mustRead({ fetch }: FetchQueueEntry, from: number, bound: number): boolean {
    const { ahead, emptyRead } = this;
    const { endOffset } = this.options.records;
    if (emptyRead.bound === bound && emptyRead.from === (ahead.has(from) ? ahead.upTo : from)) return false;
    if (!ahead.has(from)) return true;
    // A leading gap or hidden batch is skipped first, so that it does not count against the limits of the fetch.
    if (ahead.batches.firstVisible(from) > from) return false;
    const enoughBytes = from < endOffset ? Math.min(fetch.leftBytes, maxBytesAfterReturned) : fetch.leftBytes;
    return ahead.upTo < Math.min(bound, endOffset + this.wantedCount(fetch)) && ahead.bytesFrom(from) < enoughBytes;
  }

  private waitsForTier(needed: number): boolean {
    const from = this.ahead.has(needed) ? this.ahead.upTo : needed;
    return waitsForTier(this.options.partition, from, tierPageBytes, this.readsCommitted);
  }

  private wantedCount({ remainingRecords }: FetchQueueEntry['fetch']): number {
    return Math.min(remainingRecords, this.options.settings().maxLocks);
  }

  private read(entry: FetchQueueEntry, needed: number, bound: number): void {
    assert(!this.isReading, 'share partition: only one read of the log may be in flight');
    const { ahead } = this;
    const { partition, settings, aheads } = this.options;
    const from = ahead.has(needed) ? ahead.upTo : needed;
    const guessBytes = Math.min(Math.ceil(ahead.recordBytes * this.wantedCount(entry.fetch)), entry.fetch.leftBytes);
    const { readsCommitted } = this;
    const maxBytes = Math.max(minReadBytes, guessBytes);
    let hasReturned = false;
    this.isReading = true;
    if (!aheads.beginRead(maxBytes, () => this.readEnded())) return;
    readPage(partition, { from, bound, maxBytes, readsCommitted }, (page) => {
      if (!this.isClosed && readsCommitted === settings().readsCommitted) this.onPage(page, needed, bound);
      if (hasReturned) this.readEnded();
      else this.isReading = false;
      aheads.endRead(maxBytes);
    });
    hasReturned = true;
  }

  private onPage(page: Page | number, needed: number, bound: number): void {
    if (typeof page === 'number') {
      for (const entry of [...this.options.queue.entries]) entry.fail({ errorCode: page, errorMessage: null });
    } else if (page.upTo > page.from) this.ahead.add(page, needed);
    // An empty read of tiered records is tried again, because they may arrive while the bound stays the same.
    else if (page.from >= this.options.partition.log.localLogStartOffset) this.emptyRead = { from: page.from, bound };
  }

  private readEnded(): void {
    this.isReading = false;
    this.options.resume();
  }

  /** False: nothing changed, because not even one batch fits into the rest of this fetch. */
  private serve(entry: FetchQueueEntry, from: number): boolean {
    const { ahead } = this;
    const { records, queue, clock, partition } = this.options;
    if (!ahead.has(from)) return false;
    const visible = Math.min(ahead.batches.firstVisible(from), ahead.upTo);
    if (visible > from) {
      records.skip(from, visible);
      return true;
    }
    const { memberId, params, remainingRecords, leftBytes, takesOneBatch } = entry.fetch;
    const upTo = ahead.endWithin(from, leftBytes, takesOneBatch);
    const demand = {
      memberId,
      maxRecords: remainingRecords,
      batchSize: params.batchSize,
      isStrict: params.isStrict,
      upTo,
    };
    const acquired = records.acquire(demand, ahead.batches, clock.monotonicMs());
    if (acquired.length === 0) return records.nextOffset() !== from;
    queue.toEnd(memberId);
    entry.deliver(params.isStrict ? ahead.trimmedBytesOf(acquired, partition.host) : ahead.bytesOf(acquired), acquired);
    return true;
  }
}
