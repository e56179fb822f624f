import type { LegacyRecord } from '#engine/protocol/records/upgrade-legacy-batch.ts';

/** The positions of a record's key and value. RecordCursor has the same fields. */
export interface RecordFields {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly keyAt: number;
  /** -1 for null. */
  readonly keyLength: number;
  readonly valueAt: number;
  /** -1 for null. */
  readonly valueLength: number;
}

export function fieldsOfOldRecord({ bytes, offset, key, value }: LegacyRecord): RecordFields {
  const at = (field: Uint8Array | null): number => (field === null ? 0 : field.byteOffset - bytes.byteOffset);
  return {
    bytes,
    offset,
    keyAt: at(key),
    keyLength: key?.length ?? -1,
    valueAt: at(value),
    valueLength: value?.length ?? -1,
  };
}

/** Decodes UTF-8, replacing invalid sequences with U+FFFD. */
export function textOf(bytes: Uint8Array, at: number, length: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + at, length).toString('utf8');
}
