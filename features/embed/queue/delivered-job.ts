import type { HeldRecord } from '#client/share/held-record.ts';
import type { Job } from '../job-types.ts';

const decoder = new TextDecoder();
const textOf = (bytes: Uint8Array | null): string | null => (bytes === null ? null : decoder.decode(bytes));

/** The key, headers and signal are created lazily, because most handlers use only the data. */
export class DeliveredJob<Data> implements Job<Data> {
  readonly data: Data;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly deliveryCount: number;
  private readonly held: () => HeldRecord;

  constructor(held: HeldRecord, data: Data) {
    const { partition, offset, timestampMs, deliveryCount } = held.record;
    this.data = data;
    this.partition = partition;
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.deliveryCount = deliveryCount;
    // Wrapped in a function to keep it out of a logged job's JSON.
    this.held = () => held;
  }

  get key(): string | null {
    return textOf(this.held().record.key);
  }

  get headers(): Job['headers'] {
    return Object.fromEntries(this.held().record.headers.map(({ key, value }) => [key, textOf(value)]));
  }

  get signal(): AbortSignal {
    return this.held().signal;
  }
}
