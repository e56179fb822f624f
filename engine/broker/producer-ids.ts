import { assert } from '../base/assert.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import { errorCode } from '../protocol/errors.ts';

/** A range of producer ids that the controller gave to this broker alone. */
export interface ProducerIdBlock {
  readonly errorCode: number;
  readonly firstId: bigint;
  readonly count: number;
}

/** Asks the controller for the next block (AllocateProducerIds). */
export type BlockSource = (onResponse: (block: ProducerIdBlock) => void) => void;

/** The id is valid only if the error code is 0. */
export type ProducerIdCallback = (errorCode: number, producerId: bigint) => void;

/** How long a request for an id waits for the controller; after that its client must ask again. */
const waitMs = 5_000;
const prefetchAt = 0.9;

/**
 * The producer ids of one shard. The controller gives out blocks of ids (KIP-730), never the same one twice; the unused
 * rest of a block is lost when the process ends. The next block is requested when nine tenths of the current one are
 * used.
 */
export class ProducerIds {
  private readonly source: BlockSource;
  private readonly clock: Clock;
  private nextId = 0n;
  private remaining = 0;
  private nextBlock: ProducerIdBlock | undefined;
  private prefetchBelow = 0;
  private isRequestInFlight = false;
  private isResponseStale = false;
  private waiting: ProducerIdCallback[] = [];
  private timer: Timer | undefined;

  constructor(source: BlockSource, clock: Clock) {
    this.source = source;
    this.clock = clock;
  }

  /**
   * Calls back at once if an id is available. COORDINATOR_LOAD_IN_PROGRESS: none is available, and the client should
   * retry.
   */
  take(taken: ProducerIdCallback): void {
    if (this.remaining === 0) this.useNextBlock();
    if (this.remaining > 0) {
      const id = this.nextId;
      this.nextId += 1n;
      this.remaining -= 1;
      if (this.remaining <= this.prefetchBelow) this.requestBlock();
      taken(0, id);
      return;
    }
    if (this.waiting.length >= limits.waitingForProducerIds) {
      taken(errorCode.COORDINATOR_LOAD_IN_PROGRESS, -1n);
      return;
    }
    this.waiting.push(taken);
    this.timer ??= this.clock.schedule(waitMs, () => this.failWaiting());
    this.requestBlock();
  }

  /** Discards all blocks requested so far, including one that is still in flight. */
  discard(): void {
    this.remaining = 0;
    this.nextBlock = undefined;
    this.isResponseStale = this.isRequestInFlight;
  }

  private requestBlock(): void {
    if (this.isRequestInFlight || this.nextBlock !== undefined) return;
    this.isRequestInFlight = true;
    this.source((block) => this.onBlock(block));
  }

  private onBlock(block: ProducerIdBlock): void {
    this.isRequestInFlight = false;
    if (this.isResponseStale) {
      this.isResponseStale = false;
      this.requestBlock();
      return;
    }
    if (block.errorCode !== 0) {
      this.failWaiting();
      return;
    }
    assert(block.count > 0 && block.firstId >= 0n, 'producer ids: an empty block');
    this.nextBlock = block;
    const waiting = this.waiting;
    this.stopWaiting();
    // A block may have fewer ids than there are waiting requests; the others wait for the next one.
    for (const taken of waiting) this.take(taken);
  }

  private useNextBlock(): void {
    if (this.nextBlock === undefined) return;
    const { firstId, count } = this.nextBlock;
    this.nextBlock = undefined;
    this.nextId = firstId;
    this.remaining = count;
    this.prefetchBelow = count - Math.ceil(count * prefetchAt);
  }

  private failWaiting(): void {
    const waiting = this.waiting;
    this.stopWaiting();
    for (const taken of waiting) taken(errorCode.COORDINATOR_LOAD_IN_PROGRESS, -1n);
  }

  private stopWaiting(): void {
    this.waiting = [];
    this.timer?.cancel();
    this.timer = undefined;
  }
}
