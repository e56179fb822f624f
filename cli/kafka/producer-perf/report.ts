/** The output of `kafka-producer-perf-test.sh`, which benchmark scripts parse. */
import { Latencies } from '../../kit/latencies.ts';

const megabyte = 1024 * 1024;

/** `1000 records sent, 999.1 records/sec (0.10 MB/sec), 1.5 ms avg latency, 9.0 ms max latency.` */
class Window {
  readonly startMs: number;
  count = 0;
  bytes = 0;
  sumMs = 0;
  maxMs = 0;

  constructor(startMs: number) {
    this.startMs = startMs;
  }

  line(nowMs: number): string {
    const seconds = (nowMs - this.startMs) / 1000;
    const rate = `${(this.count / seconds).toFixed(1)} records/sec (${(this.bytes / seconds / megabyte).toFixed(2)} MB/sec)`;
    const average = this.count === 0 ? 'NaN' : (this.sumMs / this.count).toFixed(1);
    return `${this.count} records sent, ${rate}, ${average} ms avg latency, ${this.maxMs.toFixed(1)} ms max latency.`;
  }
}

/** Statistics from a start time to the end of the run. */
class Total {
  readonly latencies = new Latencies();
  readonly startMs: number;
  private readonly name: string;
  private bytes = 0;

  constructor(name: string, startMs: number) {
    this.name = name;
    this.startMs = startMs;
  }

  add(latencyMs: number, bytes: number): void {
    this.latencies.add(latencyMs);
    this.bytes += bytes;
  }

  line(nowMs: number): string {
    const { count, averageMs, maxMs } = this.latencies;
    const seconds = (nowMs - this.startMs) / 1000;
    const rate = `${(count / seconds).toFixed(6)} records/sec (${(this.bytes / seconds / megabyte).toFixed(2)} MB/sec)`;
    const ends = `${count === 0 ? 'NaN' : averageMs.toFixed(2)} ms avg latency, ${maxMs.toFixed(2)} ms max latency`;
    const [p50, p95, p99, p999] = [0.5, 0.95, 0.99, 0.999].map((part) => this.latencies.percentile(part));
    const percentiles = `${p50} ms 50th, ${p95} ms 95th, ${p99} ms 99th, ${p999} ms 99.9th`;
    return `${count}${this.name} records sent, ${rate}, ${ends}, ${percentiles}.`;
  }
}

export class Report {
  private readonly printLine: (line: string) => void;
  private readonly intervalMs: number;
  /** Records that are sent before the steady state begins. */
  private readonly warmupCount: number;
  private readonly total: Total;
  private steady: Total | null = null;
  private window: Window;

  constructor(intervalMs: number, warmupCount: number, nowMs: number, say: (line: string) => void) {
    this.printLine = say;
    this.intervalMs = intervalMs;
    this.warmupCount = warmupCount;
    this.total = new Total('', nowMs);
    this.window = new Window(nowMs);
  }

  get count(): number {
    return this.total.latencies.count;
  }

  /** Counts an acknowledged record. */
  add(sentAtMs: number, nowMs: number, bytes: number): void {
    const latencyMs = Math.trunc(nowMs - sentAtMs);
    this.total.add(latencyMs, bytes);
    const { window } = this;
    window.count++;
    window.bytes += bytes;
    window.sumMs += latencyMs;
    if (latencyMs > window.maxMs) window.maxMs = latencyMs;
    this.steady?.add(latencyMs, bytes);
    if (this.steady === null && this.warmupCount > 0 && this.count >= this.warmupCount) {
      this.steady = new Total(' steady state', nowMs);
      if (nowMs - this.total.startMs >= this.intervalMs) this.printLine('In steady state.');
    }
    if (nowMs - window.startMs >= this.intervalMs) {
      this.printLine(window.line(nowMs));
      this.window = new Window(nowMs);
    }
  }

  end(nowMs: number): void {
    this.printLine(this.total.line(nowMs));
    if (this.steady !== null) this.printLine(this.steady.line(nowMs));
  }
}
