import { assert } from '../../base/assert.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import {
  type AcquiredRange,
  acquiredCount,
  type ShareDelivery,
  type ShareFetchParams,
  type ShareOutcome,
} from '../../protocol/share-calls.ts';
import { emptyBytes } from '../../protocol/types.ts';

/** A partition, as the fetches that wait for it see it. */
export interface FetchSource {
  /** Queues the fetch, and calls `FetchQueueEntry.settle` once it has been given all that is available now. */
  offer(entry: FetchQueueEntry): void;
  withdraw(entry: FetchQueueEntry): void;
  readableBytes(): number;
}

/** The entry of one fetch in the queue of one partition. */
export class FetchQueueEntry {
  readonly fetch: WaitingFetch;
  readonly source: FetchSource;
  private readonly index: number;
  /** The lowest ticket is served first. -1: the entry is in no queue. */
  ticket = -1;
  /** The partition has been asked for records, and has not called `settle` yet. */
  isAsked = false;
  private isServed = false;

  constructor(fetch: WaitingFetch, source: FetchSource, index: number) {
    this.fetch = fetch;
    this.source = source;
    this.index = index;
  }

  ask(): void {
    if (this.isServed || this.isAsked) return;
    this.isAsked = true;
    this.fetch.askedCount += 1;
    this.source.offer(this);
  }

  /**
   * Called when the partition has no more records for now. `isOpen` means that it would deliver records if it had any.
   */
  settle(isOpen: boolean): void {
    if (this.isAsked) this.fetch.askedCount -= 1;
    this.isAsked = false;
    this.fetch.settled(isOpen);
  }

  deliver(records: Uint8Array, acquired: readonly AcquiredRange[]): void {
    assert(
      !this.isServed && !this.fetch.isOver,
      'share fetch: records were acquired for a fetch that cannot take them',
    );
    this.end({ index: this.index, errorCode: 0, errorMessage: null, records, acquired });
  }

  fail({ errorCode, errorMessage }: ShareOutcome): void {
    this.end(errorDelivery(this.index, errorCode, errorMessage));
  }

  private end(delivery: ShareDelivery): void {
    this.isServed = true;
    this.source.withdraw(this);
    this.fetch.add(delivery);
    this.settle(false);
  }
}

export function errorDelivery(index: number, errorCode: number, errorMessage: string | null = null): ShareDelivery {
  return { index, errorCode, errorMessage, records: emptyBytes, acquired: [] };
}

/**
 * One shard's part of a ShareFetch. It waits in the queue of each of its ready partitions.
 *
 *     waiting -> due -> over
 *
 * It is due once a partition has served it or its wait has expired, and over once the other partitions have added their
 * records. Invariants:
 * - It responds exactly once, and is in no queue afterwards.
 * - Each partition delivers to it at most once, and never after it is over: such records would stay locked without
 *   reaching the member.
 */
export class WaitingFetch {
  readonly memberId: string;
  readonly params: ShareFetchParams;
  readonly entries: FetchQueueEntry[] = [];
  remainingRecords: number;
  leftBytes: number;
  takesOneBatch: boolean;
  askedCount = 0;
  isOver = false;
  private readonly deliveries: ShareDelivery[] = [];
  private readonly clock: Clock;
  private readonly respond: (deliveries: readonly ShareDelivery[]) => void;
  private timer: Timer | undefined;
  /** The fetch responds as soon as all partitions have settled. */
  private isDue: boolean;
  /** `minBytes` no longer delays the fetch. */
  private isReady: boolean;
  private mustAskAgain = false;

  constructor(
    memberId: string,
    params: ShareFetchParams,
    clock: Clock,
    respond: (deliveries: readonly ShareDelivery[]) => void,
  ) {
    this.memberId = memberId;
    this.params = params;
    this.clock = clock;
    this.respond = respond;
    this.remainingRecords = params.maxRecords;
    this.leftBytes = params.maxBytes;
    this.takesOneBatch = params.takesOneBatch;
    this.isDue = params.waitMs <= 0;
    this.isReady = params.minBytes <= 1;
  }

  /** `hasIdle`: the session has further partitions, which would hand out records if they had any. */
  begin(hasIdle = false): void {
    if (hasIdle && this.params.minBytes <= 0) this.isDue = true;
    this.askAll();
    if (!this.isOver && !this.isDue) this.timer = this.clock.schedule(this.params.waitMs, () => this.onTimeout());
  }

  get isFull(): boolean {
    return this.remainingRecords <= 0 || (this.leftBytes <= 0 && !this.takesOneBatch);
  }

  /** Whether the fetch accepts records now. */
  wants(): boolean {
    if (!this.isReady) {
      const readable = this.entries.reduce((sum, { source }) => sum + source.readableBytes(), 0);
      this.isReady = readable >= this.params.minBytes;
      this.mustAskAgain = this.isReady;
    }
    return this.isReady && !this.isFull;
  }

  add(delivery: ShareDelivery): void {
    this.deliveries.push(delivery);
    this.remainingRecords -= acquiredCount(delivery.acquired);
    this.leftBytes -= delivery.records.length;
    if (delivery.records.length > 0) this.takesOneBatch = false;
    this.isDue = true;
  }

  settled(isOpen: boolean): void {
    if (isOpen && this.params.minBytes <= 0) this.isDue = true;
    if (this.askedCount > 0 || !this.isDue) return;
    if (this.mustAskAgain) this.askAll();
    else this.finish();
  }

  /** Responds with the records acquired so far. */
  finish(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.timer?.cancel();
    for (const entry of this.entries) entry.source.withdraw(entry);
    this.respond(this.deliveries);
  }

  private onTimeout(): void {
    this.isDue = true;
    this.mustAskAgain = !this.isReady;
    this.isReady = true;
    this.settled(false);
  }

  private askAll(): void {
    this.mustAskAgain = false;
    this.askedCount += 1;
    for (const entry of this.entries) if (!this.isOver && !this.isFull) entry.ask();
    this.askedCount -= 1;
    this.settled(false);
  }
}
