import type { ThreadIndex } from '../../base/brands.ts';
import type { Timer } from '../../base/clock.ts';
import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { limits } from '../../base/limits.ts';
import type { Listed } from '../../base/roster.ts';
import type { FetchCall, FetchTarget } from '../../broker/ports.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { FetchGroup } from '../../replica/fetch-group.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import type { Link } from '../../threads/mesh.ts';
import { allocateBudgets, isReadable, isTight, mayExceed } from './allocate-budgets.ts';

const noChunk = -1;

/** The partitions of a fetch that one thread owns, or some of them if there are very many. */
export interface FetchPart {
  /** The number by which the other thread knows the part; 0 on this thread. */
  readonly number: number;
  readonly thread: ThreadIndex;
  readonly targets: readonly FetchTarget[];
  readonly words: Int32Array;
  readonly base: number;
  /** The group itself, if this thread owns the partitions. */
  readonly local: FetchGroup | undefined;
  readonly link: Link | undefined;
  readonly list: ChunkRef;
  readable: number;
  mustRespond: boolean;
  /** A request is in flight. */
  isBusy: boolean;
  /** Its thread died; nothing more will come. */
  isDead: boolean;
  /** The batch that was larger than any chunk of the owner, copied from there. */
  oversize: Uint8Array | undefined;
}

/** The state of a part before anything was asked. */
export const newPart = {
  readable: 0,
  mustRespond: false,

  isBusy: false,
  isDead: false,
  oversize: undefined,
};

/**
 * What the router does next for a fetch:
 * - probe: ask every part what there is to read, and have it wait for its partitions
 * - sizes: ask the busy parts how large their first batches are
 * - readAtOnce: have every part probe and read in one go
 * - read: have every part read within its budgets
 * - wait: call `timeUp` after `waitMs`
 * - retryLater: call `retry` when there may be memory again
 * - cancel: remove the parts' waiters, then finish
 * - finish: hand the results over
 */
export type FetchStep =
  | 'none'
  | 'probe'
  | 'sizes'
  | 'readAtOnce'
  | 'read'
  | 'wait'
  | 'retryLater'
  | 'cancel'
  | 'finish';

/**
 * The state machine of one fetch (Kafka's DelayedFetch). Each event returns the next step; the router carries it out
 * and reports back.
 */
export class RoutedFetch implements Listed {
  place = -1;
  readonly call: FetchCall;
  readonly parts: readonly FetchPart[];
  /** The router's: runs while the fetch waits. */
  timer: Timer | undefined;
  private state: 'probing' | 'sizing' | 'waiting' | 'reading' | 'readingAtOnce' | 'starved' | 'done' = 'probing';
  private outstanding = 0;
  /** Sizes are asked for to allocate budgets, or before that, to see whether there is enough to read. */
  private isWeighing = false;
  private timedOut = false;
  isCancelled = false;
  /** The router's: `ShardPlacement.version` before the owners were asked. */
  placementVersion = 0;
  private isStarved = false;

  constructor(call: FetchCall, parts: readonly FetchPart[]) {
    this.call = call;
    this.parts = parts;
  }

  /**
   * If there is surely something to read, and room for everything that was asked, no sizes are needed: the owners read
   * at once, which saves each of them a round trip. With several partitions the first may have a batch that is over its
   * limit.
   */
  begin(hasRecords: (target: FetchTarget) => boolean): FetchStep {
    if (!this.mayReadAtOnce(hasRecords)) return this.probe();
    this.state = 'readingAtOnce';
    for (const part of this.parts) {
      part.targets.forEach((_target, index) => {
        part.words[part.base + index * fetchEntryWords + fetchEntry.readable] = 1;
      });
    }
    allocateBudgets(this.call, this.parts, hasRecords);
    return this.askAll('readAtOnce');
  }

  get isProbing(): boolean {
    return this.state === 'probing';
  }

  /** A part has reported what there is to read, or how large its first batches are. */
  probed(part: FetchPart): FetchStep {
    part.isBusy = false;
    this.outstanding -= 1;
    if (this.outstanding > 0) return 'none';
    if (this.state === 'sizing') return this.sized();
    if (this.state !== 'probing') return 'none';
    this.state = 'waiting';
    const step = this.readIfEnough();
    if (step !== 'none') return step;
    return mayExceed(this.call, this.parts) ? this.askSizes(true) : 'wait';
  }

  /**
   * An owner has more to read than at the probe. That also counts while other owners have not responded to the probe.
   */
  moved(part: FetchPart, readable: number, mustRespond: boolean): FetchStep {
    if (this.state !== 'waiting' && this.state !== 'probing' && this.state !== 'sizing') return 'none';
    part.readable = readable;
    part.mustRespond = mustRespond;
    return this.state === 'waiting' ? this.readIfEnough() : 'none';
  }

  get waitMs(): number {
    return this.timedOut ? 0 : this.call.maxWaitMs;
  }

  /** The reader wants the response without further waiting. It is not sent within this event. */
  hurry(): FetchStep {
    this.timedOut = true;
    return this.state === 'waiting' ? 'wait' : 'none';
  }

  timeUp(): FetchStep {
    this.timedOut = true;
    return this.readIfEnough();
  }

  /** A part was read. `isStarved`: its owner had no memory for something that was to be read. */
  partRead(part: FetchPart, isStarved: boolean): FetchStep {
    part.isBusy = false;
    this.isStarved ||= isStarved;
    this.outstanding -= 1;
    if (this.outstanding > 0) return 'none';
    const mayContinue = !this.isCancelled && (this.isStarved || this.state === 'readingAtOnce');
    if (!mayContinue || this.hasResponseData()) return this.finish();
    if (!this.isStarved) return this.probe();
    // An empty response would make the client ask again at once. The fetch holds no memory while it waits, or two
    // fetches that each have a part of what they need could wait for each other.
    this.state = 'starved';
    this.isStarved = false;
    return 'retryLater';
  }

  retry(): FetchStep {
    // An owner may have died meanwhile.
    return this.isCancelled || this.hasResponseData() ? this.finish() : this.probe();
  }

  /** The connection is gone: the fetch waits for nothing more. */
  cancel(): FetchStep {
    if (this.isCancelled) return 'none';
    this.isCancelled = true;
    if (this.state !== 'waiting') return 'none';
    this.state = 'done';
    return 'cancel';
  }

  peerDied(thread: ThreadIndex): FetchStep {
    const lost = this.parts.filter((part) => part.thread === thread);
    if (lost.length === 0 || this.state === 'done') return 'none';
    for (const part of lost) {
      for (const target of part.targets) target.errorCode = errorCode.NOT_LEADER_OR_FOLLOWER;
      part.mustRespond = true;
      part.isDead = true;
    }
    if (this.state === 'waiting') return this.readIfEnough();
    const isAsking = this.state === 'probing' || this.state === 'sizing';
    let step: FetchStep = 'none';
    // Only the last part that the fetch waits for brings a step.
    for (const part of lost) {
      if (part.isBusy) step = isAsking ? this.probed(part) : this.partRead(part, false);
      if (step !== 'none') break;
    }
    return step;
  }

  private mayReadAtOnce(hasRecords: (target: FetchTarget) => boolean): boolean {
    const { targets, minBytes, maxBytes } = this.call;
    if (minBytes > 1) return false;
    let asked = 0;
    let some = false;
    for (const target of targets) {
      asked += target.maxBytes;
      some ||= hasRecords(target);
    }
    return some && asked + (targets.length > 1 ? limits.usualBatchBytes : 0) <= maxBytes;
  }

  /** Whether the results are worth a response; if not, the fetch waits after all. */
  private hasResponseData(): boolean {
    return this.parts.some((part) =>
      part.targets.some((_target, index) => {
        const at = part.base + index * fetchEntryWords;
        const { words } = part;
        return (
          part.isDead ||
          words[at + fetchEntry.errorCode] !== 0 ||
          words[at + fetchEntry.chunk] !== noChunk ||
          words[at + fetchEntry.divergingEpoch] !== -1 ||
          words[at + fetchEntry.preferredReplica] !== -1
        );
      }),
    );
  }

  private probe(): FetchStep {
    this.state = 'probing';
    return this.askAll('probe');
  }

  private askAll(step: FetchStep): FetchStep {
    this.outstanding = this.parts.length;
    for (const part of this.parts) part.isBusy = true;
    return step;
  }

  private readIfEnough(): FetchStep {
    let readable = 0;
    let mustRespond = this.timedOut || this.isCancelled || this.call.maxWaitMs <= 0;
    for (const part of this.parts) {
      readable += part.readable;
      mustRespond ||= part.mustRespond;
    }
    if (!mustRespond && readable < this.call.minBytes) return 'none';
    return isTight(this.call, this.parts) ? this.askSizes(false) : this.readWithinBudgets();
  }

  private askSizes(isWeighing: boolean): FetchStep {
    this.state = 'sizing';
    this.isWeighing = isWeighing;
    this.outstanding = 0;
    for (const part of this.parts) {
      if (part.isDead || part.readable === 0) continue;
      part.isBusy = true;
      this.outstanding += 1;
    }
    return this.outstanding === 0 ? this.sized() : 'sizes';
  }

  private sized(): FetchStep {
    if (!this.isWeighing) return this.readWithinBudgets();
    // A first batch that is larger than its partition's limit counts in full.
    this.state = 'waiting';
    if (allocateBudgets(this.call, this.parts, isReadable) >= this.call.minBytes) return this.readWithinBudgets();
    const step = this.readIfEnough();
    return step === 'none' ? 'wait' : step;
  }

  private readWithinBudgets(): FetchStep {
    this.state = 'reading';
    allocateBudgets(this.call, this.parts, isReadable);
    return this.askAll('read');
  }

  private finish(): FetchStep {
    if (this.state === 'done') return 'none';
    this.state = 'done';
    return 'finish';
  }
}
