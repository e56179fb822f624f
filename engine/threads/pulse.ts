import type { ThreadIndex } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';

/** Words of a thread's pulse; each has a cache line of its own. */
const strideWords = 16;
const pulseWord = { beats: 0, doing: 1, loadPermille: 2, saturationPermille: 3, kilobytesPerSecond: 4 } as const;

/** How much a shard has worked lately. */
export interface ShardUsage {
  /** The fraction of one core that its thread has used. */
  readonly load: number;
  /** The fraction of the time in which requests have queued for it. */
  readonly saturation: number;
  /** The records that it has appended, replicated and sent. */
  readonly bytesPerSecond: number;
}

/** What a thread is doing. A request counts as `request` plus its API key. */
export const activity = { waiting: 0, rings: 1, appending: 2, responding: 3, command: 4, request: 1000 } as const;

/**
 * A thread's heartbeat in shared memory: a counter that increases in every turn and on a timer, and its current
 * activity.
 */
export class Pulse {
  private readonly words: Int32Array;
  private readonly at: number;

  constructor(buffer: SharedArrayBuffer, thread: ThreadIndex) {
    this.words = new Int32Array(buffer);
    this.at = thread * strideWords;
  }

  static allocate(threads: number): SharedArrayBuffer {
    return new SharedArrayBuffer(threads * strideWords * 4);
  }

  beat(): void {
    this.words[this.at + pulseWord.beats]! += 1;
  }

  publishUsage({ load, saturation, bytesPerSecond }: ShardUsage): void {
    this.words[this.at + pulseWord.loadPermille] = Math.round(load * 1000);
    this.words[this.at + pulseWord.saturationPermille] = Math.round(saturation * 1000);
    this.words[this.at + pulseWord.kilobytesPerSecond] = Math.round(bytesPerSecond / 1000);
  }

  /** Plain stores are enough: the coordinator reads them seconds later. */
  doing(what: number): void {
    this.words[this.at + pulseWord.doing] = what;
  }
}

interface MonitoredShard {
  beats: number;
  /** When the counter was last seen to advance. Undefined while the thread is not running. */
  movedAtMs: number | undefined;
  isLate: boolean;
}

/** Monitors the pulses of all shards, for the coordinator. It compares beats, since the clocks of threads differ. */
export class PulseMonitor {
  private readonly words: Int32Array;
  private readonly shards: MonitoredShard[];
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly stuckAfterMs: number;
  private checkedAtMs: number;
  /** A shard has stalled for too long. The broker stops heartbeating to the controller until it resumes. */
  isStuck = false;

  constructor(buffer: SharedArrayBuffer, shards: number, stuckAfterMs: number, clock: Clock, logger: Logger) {
    this.stuckAfterMs = stuckAfterMs;
    this.words = new Int32Array(buffer);
    this.clock = clock;
    this.logger = logger;
    this.checkedAtMs = clock.monotonicMs();
    this.shards = Array.from({ length: shards }, () => ({ beats: 0, movedAtMs: undefined, isLate: false }));
  }

  /** Starts monitoring a shard. */
  begin(shard: ThreadIndex): void {
    this.shards[shard] = { beats: this.beatsOf(shard), movedAtMs: this.clock.monotonicMs(), isLate: false };
  }

  /** The shard died. */
  end(shard: ThreadIndex): void {
    this.shards[shard] = { beats: 0, movedAtMs: undefined, isLate: false };
  }

  /** The time since the shard's last observed heartbeat. Undefined if its thread is not running. */
  silentMs(shard: ThreadIndex): number | undefined {
    const { movedAtMs } = this.shards[shard]!;
    return movedAtMs === undefined ? undefined : this.clock.monotonicMs() - movedAtMs;
  }

  usageOf(shard: ThreadIndex): ShardUsage {
    const isRunning = this.shards[shard]!.movedAtMs !== undefined;
    const read = (word: number): number => (isRunning ? Atomics.load(this.words, shard * strideWords + word) : 0);
    return {
      load: read(pulseWord.loadPermille) / 1000,
      saturation: read(pulseWord.saturationPermille) / 1000,
      bytesPerSecond: read(pulseWord.kilobytesPerSecond) * 1000,
    };
  }

  /** What each running shard last reported that it was doing, and how long ago its last heartbeat was. */
  activities(): { shard: ThreadIndex; doing: string; silentMs: number }[] {
    return this.shards.flatMap((_, shard) => {
      const silentMs = this.silentMs(shard);
      const doing = nameOf(Atomics.load(this.words, shard * strideWords + pulseWord.doing));
      return silentMs === undefined ? [] : { shard, doing, silentMs: Math.round(silentMs) };
    });
  }

  /** Whether any shard's heartbeat is overdue. */
  get isAnyLate(): boolean {
    return this.shards.some(({ isLate }) => isLate);
  }

  /** To be called every `limits.pulseIntervalMs`. */
  check(): void {
    const now = this.clock.monotonicMs();
    // Time that this thread itself slept does not count against the shards.
    const missedMs = Math.max(0, now - this.checkedAtMs - 2 * limits.pulseIntervalMs);
    this.checkedAtMs = now;
    this.shards.forEach((monitored, shard) => {
      if (monitored.movedAtMs === undefined) return;
      const beats = this.beatsOf(shard);
      if (beats === monitored.beats) {
        monitored.movedAtMs += missedMs;
        this.onLate(monitored, shard, now);
        return;
      }
      if (monitored.isLate) {
        this.logger.warn({ shard, lateMs: Math.round(now - monitored.movedAtMs) }, 'a stalled shard has resumed');
      }
      monitored.beats = beats;
      monitored.movedAtMs = now;
      monitored.isLate = false;
    });
    const wasStuck = this.isStuck;
    this.isStuck = this.shards.some(({ movedAtMs }) => movedAtMs !== undefined && now - movedAtMs > this.stuckAfterMs);
    if (this.isStuck && !wasStuck) this.logger.error({}, 'a shard is stuck: heartbeats are suspended until it resumes');
  }

  private onLate(monitored: MonitoredShard, shard: ThreadIndex, now: number): void {
    const lateMs = Math.round(now - monitored.movedAtMs!);
    if (monitored.isLate || lateMs <= limits.lateShardMs) return;
    monitored.isLate = true;
    const what = Atomics.load(this.words, shard * strideWords + pulseWord.doing);
    this.logger.warn({ shard, lateMs, doing: nameOf(what) }, 'a shard has stalled');
  }

  private beatsOf(shard: ThreadIndex): number {
    return Atomics.load(this.words, shard * strideWords + pulseWord.beats);
  }
}

function nameOf(what: number): string {
  if (what >= activity.request) return `a request of api ${what - activity.request}`;
  const names = Object.entries(activity);
  return names.find(([, value]) => value === what)?.[0] ?? 'an unknown task';
}
