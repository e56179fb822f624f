import type { Clock, Timer } from '../../base/clock.ts';
import { fetcherWriteLimits } from '../../base/io-limits.ts';
import type { FetcherPartitions, FollowedEntry } from './fetcher-partitions.ts';

/** The flushes that began between two requests. */
interface Round {
  readonly beganMs: number;
  openCount: number;
}

/**
 * The flushes of a fetcher's logs, which it reports to the leader. A quick flush is worth waiting for, because one request
 * then reports both offsets. On a slower disk, the fetcher goes on at once, and reports each flush when it has ended.
 */
export class FetcherFlushes {
  private readonly clock: Clock;
  private readonly partitions: FetcherPartitions;
  /** There is something to report, and no reason to wait for more. */
  private readonly report: () => void;
  private round: Round | undefined;
  /** Set while the next request waits for that round. */
  private timer: Timer | undefined;
  private isDiskSlow = false;

  constructor(clock: Clock, partitions: FetcherPartitions, report: () => void) {
    this.clock = clock;
    this.partitions = partitions;
    this.report = report;
  }

  /** The entry's log may have changed. */
  track(entry: FollowedEntry): void {
    const { log } = entry.followed;
    if (entry.isRemoved || !log.needsFlush || !entry.awaitedFlushes.tryAdd()) return;
    this.round ??= { beganMs: this.clock.monotonicMs(), openCount: 0 };
    const { round } = this;
    round.openCount += 1;
    log.flush(() => {
      this.partitions.markChanged(entry);
      if (--round.openCount === 0) {
        this.isDiskSlow = this.clock.monotonicMs() - round.beganMs > fetcherWriteLimits.flushWaitMs;
        if (round === this.round) this.endRound();
      }
      if (round !== this.round) this.report();
      if (entry.awaitedFlushes.remove() && log.isOnline) this.track(entry);
    });
  }

  /** Called before a request. If it must wait, `report` follows. */
  holdsRequest(): boolean {
    if (this.isDiskSlow) this.endRound();
    if (this.round === undefined) return false;
    this.timer ??= this.clock.schedule(fetcherWriteLimits.flushWaitMs, () => {
      this.isDiskSlow = true;
      this.endRound();
      this.report();
    });
    return true;
  }

  private endRound(): void {
    this.timer?.cancel();
    this.timer = this.round = undefined;
  }
}
