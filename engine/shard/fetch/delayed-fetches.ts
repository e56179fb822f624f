import { assert } from '../../base/assert.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { FetchCall, FetchPort, StartedFetch } from '../../broker/ports.ts';
import type { Mesh, MeshLink } from '../../threads/mesh.ts';
import type { Waiters } from '../../threads/waiters.ts';
import type { FetchRoundOutcome, RoundOwner } from './fetch-round.ts';
import type { FetchRouter } from './fetch-router.ts';
import { type Subscription, Subscriptions } from './subscriptions.ts';

/** How many times per `replica.lag.time.max.ms` other shards are notified of a follower's fetches. */
const heartbeatsPerLagTime = 30;

export interface DelayedFetchesOptions {
  readonly router: FetchRouter;
  readonly mesh: Mesh;
  readonly clock: Clock;
  readonly waiters: Waiters;
  readonly lagTimeMaxMs: number;
  ensureTurn(): void;
}

/**
 * One Fetch request (Kafka's DelayedFetch). It visits the ready partitions of its session in rounds, until one of them
 * finds enough for a response.
 *
 *     visiting -> waiting -> queued -> visiting ... -> done
 *
 * Invariant: it waits only if no watch has fired since its last round began.
 */
class DelayedFetch implements RoundOwner, StartedFetch {
  readonly call: FetchCall;
  readonly subscription: Subscription;
  isFirstRound = true;
  isDue: boolean;
  isCancelled = false;
  private readonly delayedFetches: DelayedFetches;
  private state: 'visiting' | 'waiting' | 'queued' | 'done' = 'visiting';
  private isWoken = false;
  private timer: Timer | undefined;

  constructor(all: DelayedFetches, call: FetchCall, subscription: Subscription) {
    this.delayedFetches = all;
    this.call = call;
    this.subscription = subscription;
    this.isDue = call.maxWaitMs <= 0;
  }

  readonly completeEarly = (): void => {
    this.isDue = true;
    this.wake();
  };

  readonly cancel = (): void => {
    this.isCancelled = true;
    if (this.state === 'waiting' || this.state === 'queued') this.finish();
  };

  wake(): void {
    this.isWoken = true;
    if (this.state !== 'waiting') return;
    this.state = 'queued';
    this.delayedFetches.enqueue(this);
  }

  nextRound(): void {
    if (this.state !== 'queued') return;
    const { router, waiters } = this.delayedFetches.options;
    this.state = 'visiting';
    this.isWoken = false;
    if (router.visit(this)) return;
    this.state = 'queued';
    waiters.add(() => this.nextRound());
  }

  onRoundEnded(outcome: FetchRoundOutcome): void {
    assert(this.state === 'visiting', 'fetch: only a round that has begun can end');
    const { clock } = this.delayedFetches.options;
    if (outcome === 'complete' || this.isCancelled) this.finish();
    else if (outcome === 'handedOff') {
      this.state = 'queued';
      clock.schedule(handoffLimits.retryMs, () => this.delayedFetches.enqueue(this));
    } else {
      this.state = 'waiting';
      this.isFirstRound = false;
      this.timer ??= clock.schedule(this.call.maxWaitMs, this.completeEarly);
      if (this.isWoken) this.wake();
    }
  }

  /** Ends the fetch without a response. */
  detach(): void {
    this.state = 'done';
    this.timer?.cancel();
    this.subscription.fetch = undefined;
    this.delayedFetches.size -= 1;
  }

  private finish(): void {
    this.detach();
    this.call.done();
  }
}

/** The Fetch requests of this shard's connections (Kafka's fetch purgatory). */
export class DelayedFetches implements FetchPort {
  readonly options: DelayedFetchesOptions;
  size = 0;
  private readonly subscriptions: Subscriptions;
  private queued: DelayedFetch[] = [];

  constructor(options: DelayedFetchesOptions) {
    this.options = options;
    this.subscriptions = new Subscriptions(options.mesh);
  }

  get hasQueued(): boolean {
    return this.queued.length > 0;
  }

  start(call: FetchCall, resume: () => void): StartedFetch | false {
    const { router, waiters, lagTimeMaxMs } = this.options;
    const { replicaId } = call.reader;
    const subscription = this.subscriptions.of(call.session, replicaId);
    assert(subscription.fetch === undefined, 'fetch: a session serves one request at a time');
    if (replicaId >= 0) subscription.onFollowerFetch(lagTimeMaxMs / heartbeatsPerLagTime);
    const fetch = new DelayedFetch(this, call, subscription);
    subscription.fetch = fetch;
    this.size += 1;
    if (router.visit(fetch)) return fetch;
    fetch.detach();
    waiters.add(resume);
    return false;
  }

  enqueue(fetch: DelayedFetch): void {
    this.queued.push(fetch);
    this.options.ensureTurn();
  }

  /** Runs every turn after the appends, so that one response includes all their records. */
  serveQueued(): void {
    if (this.queued.length === 0) return;
    const { queued } = this;
    this.queued = [];
    for (const fetch of queued) fetch.nextRound();
  }

  /** A thread died: rounds complete without its partitions, and later ones ask its successor. */
  failPeer(link: MeshLink): void {
    this.subscriptions.failPeer(link);
    this.options.router.failPeer(link);
  }

  /**
   * Counts the fetches that this thread coordinates, and the fetch parts and files that it shares with other threads.
   */
  counts(): { readonly calls: number; readonly peerFetches: number } {
    return { calls: this.size, peerFetches: this.options.router.sharedCount };
  }
}
