import { assert } from '../../base/assert.ts';
import { Deadline } from '../../base/deadlines.ts';
import { limits } from '../../base/limits.ts';
import { getWide } from '../../base/words.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { FetchCall, StartedFetch } from '../../broker/ports.ts';
import { mustReport } from '../../replica/reading/fetch-entries.ts';
import { fetchEntry } from '../../replica/reading/fetch-entry.ts';
import { allocateBudgets, isBudgetConstrained, mayExceed } from './allocate-budgets.ts';
import { type FetchPart, noChunk } from './fetch-part.ts';
import type { Subscription } from './subscriptions.ts';

/**
 * What `DelayedFetches` does next for a fetch. The first three are requests to the owners of the busy parts.
 * - probe: report what there is to read, and watch the partitions
 * - sizes: report how large the first batches are
 * - read: read within the budgets
 * - retryLater: call `retry` when there may be memory again
 * - complete, notEnough: take the results of the round, and call `onRoundEnded`
 * - enqueue, enqueueLater: begin another round at the end of the turn, or when a handoff may have ended
 * - wait: set the deadline
 * - respond: end the request
 */
export type FetchStep =
  | 'probe'
  | 'sizes'
  | 'read'
  | 'retryLater'
  | 'complete'
  | 'notEnough'
  | 'enqueue'
  | 'enqueueLater'
  | 'wait'
  | 'respond'
  | 'none';

/** `weighing` asks for sizes to see whether there is enough to read, and `sizing` to allocate the budgets. */
type RoundState = 'probing' | 'weighing' | 'sizing' | 'reading' | 'readingAtOnce';

/**
 * The Fetch requests of one session (Kafka's DelayedFetch), as a state machine that serves one after the other. A
 * request visits the ready partitions in rounds, until one of them finds enough for a response. Each event returns the
 * next step.
 *
 *     idle -> queued -> probing -> [weighing | sizing] -> reading -> idle
 *               ^          |
 *               +-- waiting
 *
 * Invariant: it waits only if no watch has fired since its last round began.
 */
export class SessionFetch implements StartedFetch {
  readonly subscription: Subscription;
  /** The partitions of the current round, in the order in which they get their budgets. */
  targets: FetchPartition[] = [];
  parts: FetchPart[] = [];
  /** `ShardPlacement.version` before the owners were looked up. */
  placementVersion = 0;
  /** The request has not waited yet, so a follower's positions are current. */
  isFirstRound = true;
  readonly deadline: Deadline;
  readonly wake: () => void;
  readonly completeEarly: () => void;
  readonly cancel: () => void;
  private state: 'idle' | 'queued' | 'waiting' | RoundState = 'idle';
  private request: FetchCall | undefined = undefined;
  /** The request must not wait any longer. */
  private isDue = false;
  private isCancelled = false;
  private isWoken = false;
  private isStarved = false;
  private outstanding = 0;

  /** `perform` carries out the steps that follow events from outside a round. */
  constructor(subscription: Subscription, perform: (fetch: SessionFetch, step: FetchStep) => void) {
    this.subscription = subscription;
    this.wake = () => perform(this, this.onWoken());
    this.cancel = () => perform(this, this.onCancelled());
    this.completeEarly = () => {
      this.isDue = true;
      this.wake();
    };
    this.deadline = new Deadline(this.completeEarly);
  }

  get call(): FetchCall {
    return this.request!;
  }

  /** When `max_wait_ms` is over. */
  get dueMs(): number {
    return this.call.session.lastUsedMs + this.call.maxWaitMs;
  }

  get isQueued(): boolean {
    return this.state === 'queued';
  }

  begin(call: FetchCall): void {
    assert(this.state === 'idle', 'fetch: a session serves one request at a time');
    this.state = 'queued';
    this.request = call;
    this.isFirstRound = true;
    this.isDue = call.maxWaitMs <= 0;
    this.isCancelled = false;
  }

  end(): void {
    this.state = 'idle';
    this.request = undefined;
  }

  /**
   * Whether there is room for everything that was asked, so that no sizes are needed. With several partitions, the first
   * may have a batch that is over its limit.
   */
  get mayReadWithoutProbing(): boolean {
    const { targets, call } = this;
    let asked = targets.length > 1 ? limits.usualBatchBytes : 0;
    for (const target of targets) {
      // Its batch may be over the limit, and only a probe shows whether it is the first with readable records.
      if (target.wasSkipped) return false;
      asked += target.maxBytes;
    }
    return call.minBytes <= 1 && asked <= call.maxBytes;
  }

  /**
   * Begins a round with the targets and parts. With `firstWithRecords` it reads without a probe, which saves each owner a
   * round trip.
   */
  beginRound(firstWithRecords: FetchPartition | undefined): FetchStep {
    assert(this.state === 'queued', 'fetch: only a queued request begins a round');
    this.isWoken = this.isStarved = false;
    if (firstWithRecords === undefined) return this.beginStep('probing', 'probe');
    allocateBudgets(this, firstWithRecords);
    return this.beginStep('readingAtOnce', 'read');
  }

  /** An owner has responded, or has died. `isStarved`: it had no memory for something that was to be read. */
  onResponse(part: FetchPart, isStarved: boolean): FetchStep {
    part.isBusy = false;
    part.wasRequested = true;
    this.isStarved ||= isStarved;
    this.outstanding -= 1;
    return this.outstanding > 0 ? 'none' : this.afterStep();
  }

  /** A fetch that is due gets an empty response rather than wait for memory any longer. */
  retry(nowMs: number): FetchStep {
    // An owner may have died meanwhile.
    if (this.isCancelled || this.isDue || nowMs >= this.dueMs || this.hasResponseData()) return 'complete';
    return this.beginStep('probing', 'probe');
  }

  /** `wasHandedOff`: a partition is moving to another shard, so the round has to be repeated. */
  onRoundEnded(isComplete: boolean, wasHandedOff: boolean): FetchStep {
    assert(this.outstanding === 0, 'fetch: a round ends when all owners have responded');
    if (this.isCancelled || (isComplete && !wasHandedOff)) return 'respond';
    this.state = wasHandedOff ? 'queued' : 'waiting';
    if (wasHandedOff) return 'enqueueLater';
    this.isFirstRound = false;
    return 'wait';
  }

  /** The step after `wait`. */
  afterWaitBegan(): FetchStep {
    return this.isWoken ? this.onWoken() : 'none';
  }

  private onWoken(): FetchStep {
    this.isWoken = true;
    if (this.state !== 'waiting') return 'none';
    this.state = 'queued';
    return 'enqueue';
  }

  private onCancelled(): FetchStep {
    this.isCancelled = true;
    return this.state === 'waiting' || this.state === 'queued' ? 'respond' : 'none';
  }

  private afterStep(): FetchStep {
    if (this.isCancelled) return 'complete';
    switch (this.state) {
      case 'probing':
        if (this.hasEnough()) return isBudgetConstrained(this) ? this.beginStep('sizing', 'sizes') : this.read();
        return mayExceed(this) ? this.beginStep('weighing', 'sizes') : 'notEnough';
      case 'weighing':
        // A first batch that is larger than its partition's limit counts in full.
        return allocateBudgets(this) >= this.call.minBytes || this.hasEnough() ? this.read() : 'notEnough';
      case 'sizing':
        return this.read();
      default:
        return this.afterRead();
    }
  }

  private afterRead(): FetchStep {
    if ((!this.isStarved && this.state === 'reading') || this.hasResponseData()) return 'complete';
    if (!this.isStarved) return this.beginStep('probing', 'probe');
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
    return this.isDue || readable >= this.call.minBytes || (this.call.reader.replicaId >= 0 && this.hasAwaitedCommit());
  }

  private hasAwaitedCommit(): boolean {
    return this.parts.some((part) =>
      part.targets.some(({ awaitsCommit, sentHighWatermark }, index) => {
        if (!awaitsCommit || sentHighWatermark < 0) return false;
        return getWide(part.words, part.at(index) + fetchEntry.highWatermark) > sentHighWatermark;
      }),
    );
  }

  /** Whether the results are worth a response; if not, the fetch waits after all. */
  private hasResponseData(): boolean {
    const hasData = (words: Int32Array, at: number) =>
      words[at + fetchEntry.chunk] !== noChunk || mustReport(words, at);
    return this.parts.some(
      (part) => part.isDead || part.targets.some((_, index) => hasData(part.words, part.at(index))),
    );
  }

  private read(): FetchStep {
    allocateBudgets(this);
    return this.beginStep('reading', 'read');
  }

  private beginStep(state: RoundState, step: FetchStep): FetchStep {
    this.state = state;
    const asksAll = state === 'probing' || state === 'readingAtOnce';
    for (const part of this.parts) {
      part.isBusy = !part.isDead && (asksAll || part.readable > 0);
      if (part.isBusy) this.outstanding += 1;
    }
    return this.outstanding === 0 ? this.afterStep() : step;
  }
}
