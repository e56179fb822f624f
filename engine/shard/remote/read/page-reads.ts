import { assert } from '../../../base/assert.ts';
import type { Clock, Timer } from '../../../base/clock.ts';
import { Fifo } from '../../../base/fifo.ts';
import { errorCode } from '../../../protocol/errors.ts';
import { BoundedCache, type Cached } from '../../../remote/read/bounded-cache.ts';
import {
  pageService,
  type ReadPage,
  type ReadRejection,
  type RequestingLog,
  searchBytes,
} from '../../../remote/read/requests.ts';
import { Slab } from '../../../remote/read/slab.ts';
import type { ReadableReplica } from '../../../replica/common/local-replica.ts';
import type { TierPage } from '../../../replica/common/replica-tier.ts';
import type { Link } from '../../../threads/link.ts';

const mib = 1024 * 1024;
/** A shard's memory limit for cached pages and reads in flight. Further reads wait. */
const maxKeptBytes = 48 * mib;
const pageBytes = { min: mib / 4, max: 8 * mib } as const;
/** Per-partition limits. Further readers wait until a read completes. */
const maxReads = 16;
const maxPages = 48;
/** The number of pages prefetched for a sequential reader. The remote thread reads further ahead. */
const pagesAhead = 2;
const maxAheadBytes = 16 * mib;
/** The backoff before a read is retried. */
const pauseMs = { failed: 500, refused: 100 } as const;
/** A failure is returned to clients only for this long. Otherwise they would retry in a tight loop. */
const tellingMs = 20;

interface Page extends TierPage, Cached {
  readonly maxBytes: number;
  /** How many bytes were read sequentially before this page. */
  readonly runBytes: number;
}

type ReadState = 'new' | 'queued' | 'reading' | 'backoff' | 'ended';

const successors: Readonly<Record<ReadState, readonly ReadState[]>> = {
  new: ['queued'],
  queued: ['reading'],
  reading: ['backoff', 'ended'],
  backoff: ['queued', 'ended'],
  ended: [],
};

interface Read {
  state: ReadState;
  readonly partition: ReadableReplica;
  readonly of: PartitionPages;
  readonly offset: number;
  readonly maxBytes: number;
  readonly readsCommitted: boolean;
  readonly runBytes: number;
  /** How many more pages are to be read ahead after this one. */
  readonly depth: number;
  /** A reader has asked for it since it was last tried. */
  isWanted: boolean;
  failure: { readonly code: number; toldAtMs?: number } | null;
  /** Reports a failure if the read takes too long. */
  deadline: Timer | undefined;
  /** The buffer of the current attempt. */
  into: Uint8Array | null;
}

interface PartitionPages {
  readonly pages: Set<Page>;
  readonly reads: Set<Read>;
}

/**
 * The pages of tiered storage that a shard has cached or is reading. A fetch does not depend on a read: it responds
 * when its own wait is over, the read continues, and the next fetch finds the page.
 *
 * A read is queued until there is memory for it, and is then sent to the remote thread. After an error it backs off,
 * and is queued again only if a fetch still wants it (`successors`). It holds memory only while it is reading, and a
 * page never has records above the high watermark.
 */
export class PageReads {
  private readonly link: Link;
  private readonly clock: Clock;
  private readonly timeoutMs: () => number;
  private readonly cache: BoundedCache;
  private readonly byPartition = new WeakMap<ReadableReplica, PartitionPages>();
  private readonly slab = new Slab(maxKeptBytes, SharedArrayBuffer);
  private readonly queue = new Fifo<Read>();
  private memoryTimer: Timer | undefined;

  /** `timeoutMs`: how long a read may take until readers get an error. */
  constructor(link: Link, clock: Clock, timeoutMs: () => number) {
    this.link = link;
    this.clock = clock;
    this.timeoutMs = timeoutMs;
    this.cache = new BoundedCache(clock, { maxBytes: () => maxKeptBytes, promisedMs: 2000, keptMs: () => 30_000 });
  }

  page(
    partition: ReadableReplica,
    offset: number,
    maxBytes: number,
    readsCommitted: boolean,
  ): TierPage | number | null {
    const of = this.byPartition.get(partition) ?? { pages: new Set(), reads: new Set() };
    this.byPartition.set(partition, of);
    const page = pageWith(of, offset, readsCommitted);
    if (page !== undefined) return page;
    const sizeBytes = Math.min(Math.max(maxBytes, pageBytes.min), pageBytes.max);
    const read = readOf(of, offset, readsCommitted) ?? this.begin(partition, of, offset, sizeBytes, readsCommitted, 0);
    if (read === undefined) return null;
    read.isWanted = true;
    if (read.failure === null) return null;
    const nowMs = this.clock.monotonicMs();
    read.failure.toldAtMs ??= nowMs;
    return nowMs - read.failure.toldAtMs <= tellingMs ? read.failure.code : null;
  }

  served(partition: ReadableReplica, served: TierPage, nextOffset: number): void {
    const page = served as Page;
    if (nextOffset >= page.upTo) this.cache.use(page);
    this.sendQueued();
    if (page.runBytes > 0) this.readAhead(partition, page, pagesAhead);
  }

  forget(partition: ReadableReplica): void {
    for (const page of this.byPartition.get(partition)?.pages ?? []) this.cache.drop(page);
    this.byPartition.delete(partition);
  }

  private readAhead(partition: ReadableReplica, last: Page, depth: number): void {
    const of = this.byPartition.get(partition);
    const readsCommitted = last.aborted !== null;
    const { upTo, maxBytes } = last;
    const end = Math.min(partition.log.localLogStartOffset, boundOf(partition, readsCommitted));
    if (of === undefined || depth === 0 || upTo >= end || this.queue.length > 0) return;
    const next = pageWith(of, upTo, readsCommitted);
    if (next !== undefined) this.readAhead(partition, next, depth - 1);
    else if (readOf(of, upTo, readsCommitted) === undefined) {
      this.begin(partition, of, upTo, maxBytes, readsCommitted, depth - 1);
    }
  }

  private begin(
    partition: ReadableReplica,
    of: PartitionPages,
    offset: number,
    maxBytes: number,
    readsCommitted: boolean,
    depth: number,
  ): Read | undefined {
    if (of.reads.size >= maxReads) return undefined;
    const before = of.pages.values().find(({ upTo }) => upTo === offset);
    const runBytes = before === undefined ? 0 : before.runBytes + before.bytes.length;
    const terms = { partition, of, offset, maxBytes, readsCommitted, runBytes, depth };
    const read: Read = { ...terms, state: 'new', isWanted: false, failure: null, deadline: undefined, into: null };
    of.reads.add(read);
    this.enqueue(read);
    return read;
  }

  private enqueue(read: Read): void {
    transitionTo(read, 'queued');
    read.deadline ??= this.clock.schedule(this.timeoutMs(), () => this.onTimeout(read));
    this.queue.push(read);
    this.sendQueued();
  }

  /** The read continues, but its waiting fetches get an error. */
  private onTimeout(read: Read): void {
    read.deadline = this.clock.schedule(this.timeoutMs(), () => this.onTimeout(read));
    this.notifyFailure(read, errorCode.KAFKA_STORAGE_ERROR);
  }

  private sendQueued(): void {
    while (this.queue.length > 0 && this.cache.reserve(bytesNeededFor(this.queue.first!)))
      this.send(this.queue.shift()!);
    if (this.queue.length === 0) return;
    // Pages that are never read lose their protection from eviction over time.
    this.memoryTimer ??= this.clock.schedule(pauseMs.refused, () => {
      this.memoryTimer = undefined;
      this.sendQueued();
    });
  }

  private send(read: Read): void {
    transitionTo(read, 'reading');
    const { partition, offset, maxBytes, readsCommitted } = read;
    let hasReturned = false;
    const ended = (response: ReadPage | ReadRejection): void => {
      // A synchronous response is deferred, so that waiting fetches are not woken within the call that began the read.
      if (!hasReturned) this.clock.schedule(0, () => ended(response));
      else {
        this.cache.release(bytesNeededFor(read));
        if (!this.isCurrent(read)) this.end(read);
        else if ('error' in response) this.onRejected(read, response.error);
        else this.addAborted(read, response);
        this.sendQueued();
      }
    };
    if (this.isCurrent(read)) {
      const bound = boundOf(partition, readsCommitted);
      const aheadBytes = Math.min(2 * read.runBytes, maxAheadBytes);
      read.into = this.slab.take(bytesNeededFor(read));
      const request = {
        log: requestingLog(partition),
        offset,
        bound,
        maxBytes,
        aheadBytes,
        readsCommitted,
        into: read.into,
      };
      // There is no response while the remote thread is starting or restarting.
      this.link.ask(pageService, request, (_error, response) => ended(response ?? { error: 'loading' }));
    } else ended({ error: 'absent' });
    hasReturned = true;
  }

  private isCurrent({ partition, of }: Read): boolean {
    return partition.isOnline && this.byPartition.get(partition) === of;
  }

  /** Markers that abort records of the page may lie in the local log. */
  private addAborted(read: Read, page: ReadPage): void {
    const { log } = read.partition;
    if (page.upTo <= read.offset) this.onRejected(read, 'busy');
    else if (page.markersFrom < 0) this.storePage(read, page);
    else {
      log.lookup.abortedTransactions(page.markersFrom, page.upTo, (error, local) => {
        if (!this.isCurrent(read)) this.end(read);
        // Local retention has deleted markers meanwhile, which the next try finds in the tier.
        else if (log.localLogStartOffset > page.markersFrom || log !== read.partition.log)
          this.onRejected(read, 'busy');
        else if (error !== null) this.failed(read, read.partition.readFailed(error));
        else this.storePage(read, { ...page, aborted: [...page.aborted, ...local] });
      });
    }
  }

  private storePage(read: Read, { bytes, upTo, hasDelayMarks, aborted }: ReadPage): void {
    const { partition, of, maxBytes, runBytes } = read;
    // The page is not in the read's shared buffer if its first batch was too large for it.
    const into = bytes.buffer instanceof SharedArrayBuffer ? read.into : null;
    if (into !== null) read.into = null;
    const page: Page = {
      from: read.offset,
      upTo,
      bytes,
      hasDelayMarks,
      aborted: read.readsCommitted ? aborted : null,
      maxBytes,
      runBytes,
      sizeBytes: (into?.length ?? bytes.buffer.byteLength + 1024) + 64 * aborted.length,
      dropped: () => {
        of.pages.delete(page);
        this.slab.free(into);
      },
    };
    if (of.pages.size >= maxPages) this.cache.drop(of.pages.values().next().value!);
    of.pages.add(page);
    this.cache.add(page);
    of.reads.delete(read);
    this.readAhead(partition, page, read.depth);
    this.end(read);
  }

  private onRejected(read: Read, error: ReadRejection['error']): void {
    if (error === 'failed') this.failed(read, errorCode.KAFKA_STORAGE_ERROR);
    else if (error === 'absent') this.failed(read, errorCode.OFFSET_OUT_OF_RANGE);
    else {
      // Throttling is not a failure, however long it delays the read.
      if (error === 'throttled') this.endDeadline(read);
      this.retryAfter(read, pauseMs.refused, 0);
    }
  }

  private failed(read: Read, code: number): void {
    this.endDeadline(read);
    this.retryAfter(read, pauseMs.failed, code);
  }

  /** Backs off. The waiting fetches are then woken, and the read is retried if one of them asks for the page again. */
  private retryAfter(read: Read, afterMs: number, code: number): void {
    transitionTo(read, 'backoff');
    read.isWanted = false;
    this.freeMemory(read);
    this.clock.schedule(afterMs, () => {
      if (code !== 0) read.failure = null;
      if (!read.isWanted) read.partition.waiters.notify();
      if (read.isWanted) this.enqueue(read);
      else this.end(read);
    });
    if (code !== 0) this.notifyFailure(read, code);
  }

  private notifyFailure(read: Read, code: number): void {
    read.failure = { code };
    read.partition.waiters.notify();
  }

  private endDeadline(read: Read): void {
    read.deadline?.cancel();
    read.deadline = undefined;
  }

  private freeMemory(read: Read): void {
    this.slab.free(read.into);
    read.into = null;
  }

  private end(read: Read): void {
    transitionTo(read, 'ended');
    this.freeMemory(read);
    this.endDeadline(read);
    read.of.reads.delete(read);
    read.partition.waiters.notify();
  }
}

function transitionTo(read: Read, state: ReadState): void {
  assert(successors[read.state].includes(state), 'tiered read: illegal transition');
  read.state = state;
}

function bytesNeededFor({ maxBytes }: Read): number {
  return Slab.sizeFor(maxBytes + searchBytes);
}

function pageWith({ pages }: PartitionPages, offset: number, readsCommitted: boolean): Page | undefined {
  for (const page of pages) {
    if (page.from <= offset && offset < page.upTo && (page.aborted !== null || !readsCommitted)) return page;
  }
  return undefined;
}

function readOf({ reads }: PartitionPages, offset: number, readsCommitted: boolean): Read | undefined {
  for (const read of reads) if (read.offset === offset && (read.readsCommitted || !readsCommitted)) return read;
  return undefined;
}

/** All transactions below the last stable offset are complete, so the aborted list of a page below it never changes. */
function boundOf({ log }: ReadableReplica, readsCommitted: boolean): number {
  return readsCommitted ? log.lastStableOffset : log.highWatermark;
}

export function requestingLog({ identity, log }: ReadableReplica): RequestingLog {
  const { topic, topicId, partition } = identity;
  const { logStartOffset, localLogStartOffset, logEndOffset } = log;
  return {
    topic,
    topicId,
    partition,
    logStartOffset,
    localLogStartOffset,
    logEndOffset,
    epochs: [...log.epochs.entries],
  };
}
