import { readRecords } from '#client/read-records.ts';
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';

export interface SampleRecord {
  readonly value: string;
  readonly key?: string;
  /** Becomes the header `millrace.deliver-after`. */
  readonly afterMs?: number | undefined;
  readonly headers?: readonly (readonly [string, string | null])[];
}

export function builderOf(records: readonly SampleRecord[], nowMs: number, options: BatchOptions = {}): BatchBuilder {
  const builder = new BatchBuilder(options);
  for (const { value, key, afterMs, headers = [] } of records) {
    const all = afterMs === undefined ? headers : [...headers, ['millrace.deliver-after', String(afterMs)] as const];
    const encoded = all.map(([name, text]) => ({
      key: Buffer.from(name),
      value: text === null ? null : Buffer.from(text),
    }));
    builder.append(nowMs, key === undefined ? null : Buffer.from(key), Buffer.from(value), encoded);
  }
  return builder;
}

export function delayedBatch(records: readonly SampleRecord[], nowMs: number, options: BatchOptions = {}): Uint8Array {
  return builderOf(records, nowMs, options).build(checksum);
}

export interface SeenRecord {
  readonly offset: number;
  readonly timestampMs: number;
  readonly value: string;
  /** Each as `name=value`. */
  readonly headers: readonly string[];
}

/** Decodes fetched bytes as a consumer would, starting at `offset`. */
export function seenIn(bytes: Uint8Array, offset: number): { records: SeenRecord[]; nextOffset: number } {
  const { records, nextOffset } = readRecords({ topic: 'sample', partition: 0 }, bytes, offset, null);
  const text = (part: Uint8Array | null): string => Buffer.from(part ?? []).toString();
  const seen = records.map((record) => ({
    offset: record.offset,
    timestampMs: record.timestampMs,
    value: text(record.value),
    headers: record.headers.map(({ key, value }) => `${key}=${text(value)}`),
  }));
  return { records: seen, nextOffset };
}
