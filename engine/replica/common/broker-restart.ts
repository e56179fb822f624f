import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { isDurable, type LogConfig } from '../../base/log-config.ts';

/** Which records a broker may have lost since it was last in sync: unflushed ones in a system crash, any with a disk. */
export type BrokerLoss = 'unflushed' | 'flushed';

/** What a broker knows at startup about its last process. */
export interface LastStop {
  /**
   * The end of the metadata which that process knew, without what was truncated since. Restored controllers use those
   * offsets again, and a broker that registers there would seem to have been running all the time.
   */
  readonly metadataOffset: number;
  /** The log directories are not as that process left them, so they may lack records without showing it. */
  readonly isOutdated: boolean;
  /** Only the process has died, so the checkpoints may not know of its newest logs. */
  readonly wasKilled?: boolean;
  readonly loss?: BrokerLoss | undefined;
  /** A word in shared memory, which becomes 1 when the broker has made up for that loss. */
  readonly lossEnded?: Int32Array;
  /** How many of its journals were lost or damaged in a system crash. */
  readonly journalLosses?: number;
}

/**
 * Whether the directories were last used under another broker epoch than the registered one, as those of a restored copy
 * were. A system crash and a new disk leave no epoch at all.
 */
export function isOutdated(epochOfDirectories: number, registeredEpoch: number | undefined): boolean {
  return registeredEpoch !== undefined && epochOfDirectories !== registeredEpoch;
}

/**
 * Without eligible leader replicas, the last member of an ISR stays in it whatever it has lost, and its election counts as
 * clean. So does that of an eligible leader replica after a kill. A partition in its first epoch has had no election.
 */
export function mayLeadAsLastMember({ isr, leaderEpoch }: { isr: readonly NodeId[]; leaderEpoch: number }): boolean {
  return isr.length === 1 && leaderEpoch > 0;
}

type CommitSettings = { readonly log: LogConfig; readonly allowsUncleanElection?: boolean };

/** Whether such a topic must stay unavailable rather than lose a committed record. */
export function keepsCommits({ log, allowsUncleanElection }: CommitSettings): boolean {
  return isDurable(log) && allowsUncleanElection !== true;
}

/** How this broker came back, which decides what its replicas may lack and which leaders they can trust. */
export class BrokerRestart {
  private lastStop: LastStop | undefined = undefined;
  private readonly clock: Clock;
  private readonly timeoutMs: () => number;
  private crashRecoveredMs = Number.NEGATIVE_INFINITY;
  private outdatedSinceMs = Number.NEGATIVE_INFINITY;
  /** When the broker started, if its last process was killed. */
  startedAfterKillMs = Number.NEGATIVE_INFINITY;

  /** @param timeoutMs millrace.unclean.recovery.timeout.ms */
  constructor(clock: Clock, timeoutMs: () => number) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
  }

  started(lastStop: LastStop): void {
    this.lastStop = lastStop;
    if (lastStop.isOutdated) this.outdatedSinceMs = this.clock.monotonicMs();
    if (lastStop.wasKilled === true) this.startedAfterKillMs = this.clock.monotonicMs();
  }

  /** Undefined again once all replicas have been in sync. */
  get loss(): BrokerLoss | undefined {
    const ended = this.lastStop?.lossEnded;
    return ended !== undefined && Atomics.load(ended, 0) === 1 ? undefined : this.lastStop?.loss;
  }

  /** See `LastStop.isOutdated`. */
  get areDirectoriesOutdated(): boolean {
    return this.outdatedSinceMs > Number.NEGATIVE_INFINITY;
  }

  /** Whether only other replicas may have flushed what such a topic has committed, and it must not lose that. */
  needsQuorum(settings: CommitSettings): boolean {
    return this.loss !== undefined && keepsCommits(settings);
  }

  /** Whether a replica of such a topic that has no files may have had committed records, which no checkpoint shows. */
  mayHaveLostLog(settings: CommitSettings): boolean {
    return this.needsQuorum(settings) || (this.lastStop?.wasKilled === true && keepsCommits(settings));
  }

  /** Whether a broker has been running since before this node stopped. Its epoch is the offset of its registration. */
  hasKeptRunning(brokerEpoch: number | undefined): boolean {
    return brokerEpoch !== undefined && brokerEpoch < (this.lastStop?.metadataOffset ?? 0);
  }

  /**
   * Whether the leader may be an older copy that was restored with the controllers, which then have an older registration
   * of this broker too. A system crash hides that, because it leaves no broker epoch to compare.
   */
  mayFollowRestored(hasLeaderKeptRunning: boolean): boolean {
    return this.areDirectoriesOutdated && !(hasLeaderKeptRunning && this.followsSystemCrash);
  }

  /** A log was recovered after a system crash. It may be closed again before it is elected. */
  recoveredAfterCrash(): void {
    this.crashRecoveredMs = this.clock.monotonicMs();
  }

  get followsSystemCrash(): boolean {
    return Number.isFinite(this.crashRecoveredMs);
  }

  /** Whether a replica without any files must still wait for fenced brokers, because it may have lost those files. */
  get awaitsAbsentBrokers(): boolean {
    return this.clock.monotonicMs() < this.outdatedSinceMs + this.timeoutMs();
  }

  /** Until when a system crash or outdated directories justify a wait for fenced brokers. */
  get absentUntilMs(): number {
    return Math.max(this.crashRecoveredMs, this.outdatedSinceMs) + this.timeoutMs();
  }
}
