import type { Clock, Timer } from '../../base/clock.ts';
import { fetcherWriteLimits } from '../../base/io-limits.ts';
import type { FetcherPartitions, FollowedEntry } from './fetcher-partitions.ts';
import type { ReplicationOutcome } from './followed-log.ts';

type OnOutcome = (outcome: ReplicationOutcome) => void;
type Changes = Set<{ readonly entry: FollowedEntry }>;

interface WriteEvents {
  /** Returns the function that releases the response's memory, unless that is the connection's shared buffer. */
  takeResponse(): (() => void) | undefined;
  /** Stalled logs need the shared buffer until the returned function is called. */
  keepResponse(): (() => void) | undefined;
  /** A change of this entry's log has ended. */
  applied(entry: FollowedEntry): void;
  /** The next request may be sent. */
  ended(): void;
  /** A stalled partition can be fetched again. */
  resumed(): void;
}

/**
 * The changes to logs that a fetcher's responses cause. The next request reports them to the leader, so it waits for them,
 * but only briefly. A partition that takes longer leaves the session until its log is ready.
 */
export class FetcherWrites {
  /** The changes of each response with stalled partitions, and the function that releases its memory. */
  private readonly stalled = new Map<Changes, (() => void) | undefined>();
  private readonly clock: Clock;
  private readonly partitions: FetcherPartitions;
  private readonly events: WriteEvents;
  /** The changes of the last response, until they have ended or stalled. */
  private pending: Changes | undefined;
  private release: (() => void) | undefined = undefined;
  /** Set once the whole response has been handled. */
  private timer: Timer | undefined;

  constructor(clock: Clock, partitions: FetcherPartitions, events: WriteEvents) {
    this.clock = clock;
    this.partitions = partitions;
    this.events = events;
  }

  get hasStalled(): boolean {
    return this.stalled.size > 0;
  }

  /** `handle` reads a response, and calls `track` for each change that it begins. */
  begin(responseBytes: number, handle: () => void): void {
    this.pending = new Set();
    this.release = this.events.takeResponse();
    handle();
    if (this.pending.size === 0) this.end();
    else this.wait(fetcherWriteLimits.waitMs + Math.floor(responseBytes / fetcherWriteLimits.bytesPerMs));
  }

  /** Returns the callback for a change of the entry's log. */
  track(entry: FollowedEntry, done: OnOutcome): OnOutcome {
    const pending = this.pending!;
    const change = { entry };
    pending.add(change);
    return (outcome) => {
      pending.delete(change);
      const hasStalled = pending !== this.pending;
      if (hasStalled) this.partitions.resume(entry);
      done(outcome);
      this.events.applied(entry);
      if (hasStalled) {
        if (pending.size === 0) {
          this.stalled.get(pending)?.();
          this.stalled.delete(pending);
        }
        this.events.resumed();
      } else if (pending.size === 0 && this.timer !== undefined) this.end();
    };
  }

  private wait(ms: number): void {
    this.timer = this.clock.schedule(ms, () => {
      if (this.stalled.size >= fetcherWriteLimits.stalledResponses) return this.wait(fetcherWriteLimits.waitMs);
      for (const { entry } of this.pending!) this.partitions.backOff(entry, Number.POSITIVE_INFINITY);
      this.stalled.set(this.pending!, this.release ?? this.events.keepResponse());
      this.release = undefined;
      return this.end();
    });
  }

  private end(): void {
    this.timer?.cancel();
    this.release?.();
    this.timer = this.pending = this.release = undefined;
    this.events.ended();
  }
}
