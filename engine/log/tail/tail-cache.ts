import type { Clock } from '../../base/clock.ts';
import type { Segment } from '../segments/segment.ts';
import { TailRing } from './tail-ring.ts';

export interface TailLimits {
  /** How many batches the index holds. */
  readonly entries: number;
  readonly bytes: number;
}

/** Bytes stay for one to two times this long. Later readers use the file, so that damage to it is noticed. */
export const tailExpiryMs = 250;

/** The limits for a log that has no thread's cache: it knows the positions of its last batches, and keeps no bytes. */
export const positionsOnly: TailLimits = { entries: 16, bytes: 0 };

/** The limits for a shard, whose cache takes an eighth of the size of its arena: 32 MB with enough memory. */
export function tailLimitsFor(arenaBytes: number): TailLimits {
  const bytes = Math.ceil(arenaBytes / 8);
  return { entries: Math.max(positionsOnly.entries, Math.floor(bytes / 1024)), bytes };
}

export const noEntry = -1;

/** The ends of the chain of one log's entries. */
export interface TailChain {
  oldest: number;
  newest: number;
}

/**
 * The batches that a thread has appended most recently, to all its logs (docs/decisions/0063). The index is a ring of
 * entries in flat arrays, in which the entries of each log form a chain. `LogTail` is one log's view of it.
 */
export class TailCache {
  readonly ring: TailRing;
  /** The log end offset before the batch, which is below its base offset if a gap precedes it. */
  readonly fromOffsets: Float64Array;
  readonly nextOffsets: Float64Array;
  /** The batch's position in its segment, in the bytes that were appended to its log, and in `ring` or else -1. */
  readonly filePositions: Int32Array;
  readonly logPositions: Float64Array;
  readonly ringPositions: Float64Array;
  readonly lengths: Int32Array;
  readonly segments: (Segment | undefined)[];
  readonly older: Int32Array;
  readonly newer: Int32Array;
  private readonly chains: (TailChain | undefined)[];
  private readonly clock: Clock;
  private nextEntry = 0;
  /** The end of the ring when the timer was set; -1 while it is not set. */
  private expiringPosition = -1;

  constructor({ entries, bytes }: TailLimits, clock: Clock) {
    this.ring = new TailRing(bytes);
    this.clock = clock;
    this.fromOffsets = new Float64Array(entries);
    this.nextOffsets = new Float64Array(entries);
    this.filePositions = new Int32Array(entries);
    this.logPositions = new Float64Array(entries);
    this.ringPositions = new Float64Array(entries);
    this.lengths = new Int32Array(entries);
    this.older = new Int32Array(entries);
    this.newer = new Int32Array(entries);
    this.segments = new Array(entries).fill(undefined);
    this.chains = new Array(entries).fill(undefined);
  }

  /** Adds an entry without bytes to the end of a chain. It replaces the oldest entry of the ring. */
  addTo(chain: TailChain): number {
    const entry = this.nextEntry;
    this.nextEntry = entry + 1 === this.chains.length ? 0 : entry + 1;
    const previousChain = this.chains[entry];
    if (previousChain !== undefined) this.removeOldest(previousChain);
    this.chains[entry] = chain;
    this.ringPositions[entry] = -1;
    this.older[entry] = chain.newest;
    this.newer[entry] = noEntry;
    if (chain.newest === noEntry) chain.oldest = entry;
    else this.newer[chain.newest] = entry;
    chain.newest = entry;
    return entry;
  }

  removeOldest(chain: TailChain): void {
    const entry = chain.oldest;
    this.chains[entry] = undefined;
    this.segments[entry] = undefined;
    chain.oldest = this.newer[entry];
    if (chain.oldest === noEntry) chain.newest = noEntry;
    else this.older[chain.oldest] = noEntry;
  }

  /** Keeps a copy of the entry's batch, unless it is too large. */
  keep(entry: number, bytes: Uint8Array, at: number): void {
    const { ring } = this;
    const length = this.lengths[entry];
    if (length > ring.maxBytes / 2) return;
    this.ringPositions[entry] = ring.end;
    ring.append(bytes, at, length);
    if (this.expiringPosition < 0) this.scheduleExpiry();
  }

  hasBytes(entry: number): boolean {
    return this.ringPositions[entry] >= this.ring.start;
  }

  private scheduleExpiry(): void {
    this.expiringPosition = this.ring.end;
    this.clock.schedule(tailExpiryMs, () => {
      this.ring.expireBefore(this.expiringPosition);
      this.expiringPosition = -1;
      if (this.ring.start < this.ring.end) this.scheduleExpiry();
    });
  }
}
