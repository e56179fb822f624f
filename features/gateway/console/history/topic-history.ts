import { keptOf, Series } from './series.ts';

/** One sample of a topic. */
export interface TopicState {
  /** The sum of the end offsets, which counts all records ever written. */
  readonly written: number;
  /** The lag by group. */
  readonly behind: ReadonlyMap<string, number>;
  /** By partition: a node id, or -1 without a leader. */
  readonly leaders: readonly number[];
}

interface KnownTopic {
  readonly written: Series;
  readonly behind: Map<string, Series>;
  /** By partition. */
  readonly leaders: Series[];
}

/** Each list has a value per entry of `atMs`. Null means unknown, such as before the topic was created. */
export interface TopicTimeline {
  readonly atMs: readonly number[];
  readonly written: readonly (number | null)[];
  readonly behind: ReadonlyMap<string, readonly (number | null)[]>;
  /** By partition. */
  readonly leaders: readonly Pick<Series, 'at'>[];
}

export interface HistoryLimits {
  readonly longestMs: number;
  /** Values in all series together. Each takes 16 bytes. */
  readonly maxValues: number;
  /** Lags of further groups are left out. */
  readonly maxSeries: number;
}

const usualLimits: HistoryLimits = { longestMs: 12 * 3_600_000, maxValues: 2_500_000, maxSeries: 30_000 };
/** Samples keep their full resolution for this long. */
const recentMs = 30 * 60_000;
const firstStepMs = 60_000;
/** The number of samples between cleanups. */
const samplesPerDownsample = 60;

/**
 * The recent history of a cluster's topics. Idle topics use almost no memory. With many busy topics, older values are
 * downsampled, which bounds the memory without shortening the time span.
 */
export class TopicHistory {
  private readonly limits: HistoryLimits;
  private readonly topics = new Map<string, KnownTopic>();
  private sampleTimesMs: number[] = [];
  /** The downsampling step; 1 keeps all values. */
  private stepMs = 1;
  private seriesCount = 0;
  private samplesSinceDownsample = 0;

  constructor(limits: Partial<HistoryLimits> = {}) {
    this.limits = { ...usualLimits, ...limits };
  }

  note(atMs: number, topics: ReadonlyMap<string, TopicState>): void {
    this.sampleTimesMs.push(atMs);
    for (const name of this.topics.keys()) if (!topics.has(name)) this.topics.delete(name);
    for (const [name, state] of topics) this.recordTopic(atMs, name, state);
    if (++this.samplesSinceDownsample >= samplesPerDownsample) this.downsample(atMs);
  }

  /** Null for a topic that was not seen yet. */
  of(topic: string): TopicTimeline | null {
    const known = this.topics.get(topic);
    if (known === undefined) return null;
    const { sampleTimesMs } = this;
    return {
      atMs: sampleTimesMs,
      written: known.written.at(sampleTimesMs),
      behind: new Map([...known.behind].map(([group, series]) => [group, series.at(sampleTimesMs)])),
      leaders: known.leaders,
    };
  }

  private recordTopic(atMs: number, name: string, { written, behind, leaders }: TopicState): void {
    const known = this.topics.get(name) ?? { written: new Series(), behind: new Map(), leaders: [] };
    this.topics.set(name, known);
    known.written.note(atMs, written);
    for (const [partition, leader] of leaders.entries()) {
      known.leaders[partition] ??= new Series();
      known.leaders[partition].note(atMs, leader);
    }
    for (const [group, series] of known.behind) if (!behind.has(group)) series.note(atMs, Number.NaN);
    for (const [group, records] of behind) {
      let series = known.behind.get(group);
      if (series === undefined) {
        if (this.seriesCount >= this.limits.maxSeries) continue;
        this.seriesCount++;
        series = new Series();
        known.behind.set(group, series);
      }
      series.note(atMs, records);
    }
  }

  private downsample(atMs: number): void {
    const { longestMs, maxValues } = this.limits;
    this.samplesSinceDownsample = 0;
    while (this.downsampleOnce(atMs) > maxValues && this.stepMs < longestMs)
      this.stepMs = Math.max(firstStepMs, 2 * this.stepMs);
  }

  /**
   * Downsamples, and returns the number of remaining values. The sample times are thinned too, so a rate spans two
   * remaining samples.
   */
  private downsampleOnce(atMs: number): number {
    const { stepMs } = this;
    const thinning = { oldestMs: atMs - this.limits.longestMs, recentMs: atMs - recentMs, stepMs };
    this.sampleTimesMs = keptOf(this.sampleTimesMs, thinning).map((index) => this.sampleTimesMs[index]!);
    let count = 0;
    this.seriesCount = 0;
    for (const { written, behind, leaders } of this.topics.values()) {
      this.seriesCount += 1 + behind.size;
      for (const series of [written, ...behind.values(), ...leaders]) {
        series.thin(thinning);
        count += series.length;
      }
    }
    return count;
  }
}
