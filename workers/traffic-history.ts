import { bucketCount, quantileMs } from '#engine/metrics/latency-buckets.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import { sumKey, sumThreads } from '#engine/metrics/thread-sums.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { TrafficSample } from '#features/gateway/console/traffic.ts';

const intervalMs = 5000;
/** Samples for one hour. */
const maxSamples = 720;

interface Reading {
  readonly atMs: number;
  readonly counters: ReturnType<typeof Metrics.total>;
  readonly times: ReturnType<typeof sumThreads>;
}

/** Reads the counters of all threads every few seconds, from shared memory. */
export class TrafficHistory {
  readonly samples: TrafficSample[] = [];
  private readonly buffers: readonly SharedArrayBuffer[];
  private readonly cells: readonly Float64Array[];
  private last: Reading;

  constructor(buffers: readonly SharedArrayBuffer[]) {
    this.buffers = buffers;
    this.cells = buffers.map((buffer) => new Float64Array(buffer));
    this.last = this.read();
    setInterval(() => this.takeSample(), intervalMs).unref();
  }

  private read(): Reading {
    return { atMs: Date.now(), counters: Metrics.total(this.buffers), times: sumThreads(this.cells) };
  }

  private takeSample(): void {
    const [before, now] = [this.last, this.read()];
    this.last = now;
    const seconds = Math.max(1, now.atMs - before.atMs) / 1000;
    const rate = (name: keyof Reading['counters']): number => (now.counters[name] - before.counters[name]) / seconds;
    const quantile = (key: number, share: number): number => {
      const counts = now.times.get(sumKey.totalTimes(key));
      if (counts === undefined) return 0;
      const earlier = before.times.get(sumKey.totalTimes(key));
      const since = counts.slice(0, bucketCount).map((count, bucket) => count - (earlier?.[bucket] ?? 0));
      return since.some((count) => count > 0) ? quantileMs(since, share) : 0;
    };
    this.samples.push({
      atMs: now.atMs,
      recordsIn: rate('producedRecords'),
      bytesIn: rate('producedBytes'),
      bytesOut: rate('fetchedBytes'),
      requests: rate('requests'),
      produceP50: quantile(apiKey.Produce, 0.5),
      produceP99: quantile(apiKey.Produce, 0.99),
      fetchP99: quantile(apiKey.Fetch, 0.99),
    });
    if (this.samples.length > maxSamples) this.samples.shift();
  }
}
