/** The output of `kafka-consumer-perf-test.sh`, which benchmark scripts parse. */
import { dateText } from './date-text.ts';

export const megabyte = 1024 * 1024;

export function header(isDetailed: boolean): string {
  const times = isDetailed ? 'time, threadId' : 'start.time, end.time';
  const read = 'data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec';
  return `${times}, ${read}, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec`;
}

interface ProgressOptions {
  readonly isDetailed: boolean;
  readonly intervalMs: number;
  readonly dateFormat: string;
}

/** Times are wall-clock milliseconds. */
export class PerfReport {
  count = 0;
  private bytes = 0;
  private readonly startMs = Date.now();
  private joinedMs: number | null = null;
  private readonly options: ProgressOptions;
  private readonly printLine: (line: string) => void;
  private last = { count: 0, bytes: 0, ms: this.startMs };

  constructor(options: ProgressOptions, say: (line: string) => void) {
    this.options = options;
    this.printLine = say;
  }

  /** Called when this member receives its assignment. */
  joined(nowMs: number): void {
    this.joinedMs ??= nowMs;
  }

  add(count: number, bytes: number, nowMs: number): void {
    this.count += count;
    this.bytes += bytes;
    const { isDetailed, intervalMs, dateFormat } = this.options;
    const { last } = this;
    if (!isDetailed || nowMs - last.ms < intervalMs) return;
    const joinMs = Math.max(0, Math.min(nowMs, this.joinedMs ?? nowMs) - last.ms);
    const cells = this.cells(this.bytes - last.bytes, this.count - last.count, nowMs - last.ms, joinMs);
    this.printLine([dateText(nowMs, dateFormat), 0, ...cells].join(', '));
    this.last = { count: this.count, bytes: this.bytes, ms: nowMs };
  }

  summary(nowMs: number): string {
    const { dateFormat } = this.options;
    const joinMs = (this.joinedMs ?? nowMs) - this.startMs;
    const cells = this.cells(this.bytes, this.count, nowMs - this.startMs, joinMs);
    return [dateText(this.startMs, dateFormat), dateText(nowMs, dateFormat), ...cells].join(', ');
  }

  metrics(): string {
    return metricsTable('consumer-fetch-manager-metrics', this.bytes, this.count);
  }

  /** The running totals, and the rates over `ms`, of which `joinMs` was spent joining the group. */
  private cells(bytes: number, count: number, ms: number, joinMs: number): (string | number)[] {
    const rate = (amount: number, ofMs: number): string => decimal((amount * 1000) / ofMs);
    const fetchMs = ms - joinMs;
    return [
      ...[decimal(this.bytes / megabyte), rate(bytes / megabyte, ms), this.count, rate(count, ms)],
      ...[joinMs, fetchMs, rate(bytes / megabyte, fetchMs), rate(count, fetchMs)],
    ];
  }
}

/** The few counters that this client has, in the form of Apache Kafka's table. */
export function metricsTable(group: string, bytes: number, count: number): string {
  const counters = { [`${group}:bytes-consumed-total`]: bytes, [`${group}:records-consumed-total`]: count };
  const width = Math.max(...Object.keys(counters).map((name) => name.length));
  const rows = Object.entries(counters).map(([name, value]) => `${name.padEnd(width)} : ${value.toFixed(3)}`);
  return [`\n${'Metric Name'.padEnd(width)}   Value`, ...rows].join('\n');
}

export function decimal(value: number): string {
  return Number.isFinite(value) ? value.toFixed(4) : String(value);
}
