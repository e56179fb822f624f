import type { ThreadIndex } from '../../base/brands.ts';
import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { limits } from '../../base/limits.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { FetchCall } from '../../broker/ports.ts';
import { mustReport } from '../../replica/fetch-entries.ts';
import type { FetchGroup } from '../../replica/fetch-group.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import type { MeshLink } from '../../threads/mesh.ts';
import { allocateBudgets, isBudgetConstrained, mayExceed } from './allocate-budgets.ts';
import type { Subscription } from './subscriptions.ts';

export const noChunk = -1;

/**
 * - `complete`: the results are the response.
 * - `notEnough`: the fetch has to wait.
 * - `handedOff`: a partition is moving to another shard, so the round has to be repeated.
 */
export type FetchRoundOutcome = 'complete' | 'notEnough' | 'handedOff';

/** The request that a round belongs to. */
export interface RoundOwner {
  readonly call: FetchCall;
  readonly subscription: Subscription;
  /** The request has not waited yet, so a follower's positions are current. */
  readonly isFirstRound: boolean;
  /** The request must not wait any longer. */
  readonly isDue: boolean;
  readonly isCancelled: boolean;
  onRoundEnded(outcome: FetchRoundOutcome): void;
}

/** The partitions of a round that one thread owns, or some of them if there are very many. */
export class FetchPart {
  readonly api = 'fetch';
  readonly round: FetchRound;
  readonly thread: ThreadIndex;
  readonly targets: readonly FetchPartition[];
  /** The entries (engine/base/fetch-entry.ts) lie in `words` from `base` on. */
  readonly words: Int32Array;
  readonly base: number;
  /** Set if this thread owns the partitions. */
  local: FetchGroup | undefined = undefined;
  /** Set if another thread owns them. */
  link: MeshLink | undefined = undefined;
  list: ChunkRef = noChunk;
  readable = 0;
  mustRespond = false;
  /** The current step has to ask the owner, or waits for its response. */
  isBusy = false;
  /** The owner has been asked in an earlier step. */
  wasRequested = false;
  /** A copy of the batch that was too large for any of the owner's chunks. */
  oversize: Uint8Array | undefined = undefined;

  constructor(round: FetchRound, targets: readonly FetchPartition[], words: Int32Array, base: number) {
    this.round = round;
    this.thread = targets[0].shard;
    this.targets = targets;
    this.words = words;
    this.base = base;
  }

  get isDead(): boolean {
    return this.link?.isDead === true;
  }
}

/**
 * What the router does next for a round. The first three are requests to the owners of the busy parts.
 * - probe: report what there is to read, and watch the partitions
 * - sizes: report how large the first batches are
 * - read: read within the budgets
 * - retryLater: call `retry` when there may be memory again
 * - complete, notEnough: end the round with this outcome
 */
export type FetchStep = 'probe' | 'sizes' | 'read' | 'retryLater' | 'complete' | 'notEnough' | 'none';

/**
 * One visit of a fetch to its ready partitions, as a state machine. Each event returns the next step; the router carries
 * it out and reports back.
 */
export class FetchRound {
  readonly fetch: RoundOwner;
  readonly call: FetchCall;
  /** In the order in which they get their budgets. */
  readonly targets: readonly FetchPartition[];
  readonly parts: FetchPart[] = [];
  /** `ShardPlacement.version` before the owners were looked up. */
  readonly placementVersion: number;
  /** `weighing` asks for sizes to see whether there is enough to read, and `sizing` to allocate the budgets. */
  private state: 'probing' | 'weighing' | 'sizing' | 'reading' | 'readingAtOnce' = 'probing';
  private outstanding = 0;
  private isStarved = false;

  constructor(fetch: RoundOwner, targets: readonly FetchPartition[], placementVersion: number) {
    this.fetch = fetch;
    this.call = fetch.call;
    this.targets = targets;
    this.placementVersion = placementVersion;
  }

  probe(): FetchStep {
    this.state = 'probing';
    return this.beginStep('probe', false);
  }

  /**
   * Whether there is room for everything that was asked, so that no sizes are needed. With several partitions, the first
   * may have a batch that is over its limit.
   */
  get mayReadWithoutProbing(): boolean {
    let asked = this.targets.length > 1 ? limits.usualBatchBytes : 0;
    for (const { maxBytes, wasSkipped } of this.targets) {
      // Its batch may be over the limit, and only a probe shows whether it is the first with readable records.
      if (wasSkipped) return false;
      asked += maxBytes;
    }
    return this.call.minBytes <= 1 && asked <= this.call.maxBytes;
  }

  /** Reads without a probe, which saves each owner a round trip. `first` is the first partition with records. */
  readAtOnce(first: FetchPartition): FetchStep {
    this.state = 'readingAtOnce';
    allocateBudgets(this, first);
    return this.beginStep('read', false);
  }

  /** An owner has responded, or has died. `isStarved`: it had no memory for something that was to be read. */
  onResponse(part: FetchPart, isStarved: boolean): FetchStep {
    part.isBusy = false;
    part.wasRequested = true;
    this.isStarved ||= isStarved;
    this.outstanding -= 1;
    return this.outstanding > 0 ? 'none' : this.afterStep();
  }

  retry(): FetchStep {
    // An owner may have died meanwhile.
    return this.fetch.isCancelled || this.hasResponseData() ? 'complete' : this.probe();
  }

  private afterStep(): FetchStep {
    if (this.fetch.isCancelled) return 'complete';
    switch (this.state) {
      case 'probing':
        if (this.hasEnough()) return isBudgetConstrained(this) ? this.requestSizes('sizing') : this.readWithinBudgets();
        return mayExceed(this) ? this.requestSizes('weighing') : 'notEnough';
      case 'weighing':
        // A first batch that is larger than its partition's limit counts in full.
        return allocateBudgets(this) >= this.call.minBytes || this.hasEnough() ? this.readWithinBudgets() : 'notEnough';
      case 'sizing':
        return this.readWithinBudgets();
      default:
        return this.afterRead();
    }
  }

  private afterRead(): FetchStep {
    if ((!this.isStarved && this.state === 'reading') || this.hasResponseData()) return 'complete';
    if (!this.isStarved) return this.probe();
    // An empty response would make the client fetch again at once. The fetch releases its memory while it waits, or two
    // partly served fetches could deadlock.
    this.isStarved = false;
    return 'retryLater';
  }

  private hasEnough(): boolean {
    let readable = 0;
    for (const part of this.parts) {
      if (part.mustRespond || part.isDead) return true;
      readable += part.readable;
    }
    return this.fetch.isDue || readable >= this.call.minBytes;
  }

  /** Whether the results are worth a response; if not, the fetch waits after all. */
  private hasResponseData(): boolean {
    for (const { isDead, words, base, targets } of this.parts) {
      if (isDead) return true;
      for (let at = base; at < base + targets.length * fetchEntryWords; at += fetchEntryWords) {
        if (words[at + fetchEntry.chunk] !== noChunk || mustReport(words, at)) return true;
      }
    }
    return false;
  }

  private requestSizes(state: 'weighing' | 'sizing'): FetchStep {
    this.state = state;
    return this.beginStep('sizes', true);
  }

  private readWithinBudgets(): FetchStep {
    this.state = 'reading';
    allocateBudgets(this);
    return this.beginStep('read', true);
  }

  private beginStep(step: FetchStep, onlyReadable: boolean): FetchStep {
    for (const part of this.parts) {
      part.isBusy = !part.isDead && (!onlyReadable || part.readable > 0);
      if (part.isBusy) this.outstanding += 1;
    }
    return this.outstanding === 0 ? this.afterStep() : step;
  }
}
