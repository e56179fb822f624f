import type { SampleRecord } from './record-samples.ts';

/** Encodes the serializers' wire format: magic byte 0, the schema ID, and the payload. */
export function withSchema(id: number, rest: Uint8Array | string = 'x'): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(id, 1);
  return Buffer.concat([prefix, Buffer.from(rest)]);
}

export function schemaRecord(key: Uint8Array | null, value: Uint8Array | null): SampleRecord {
  return { timestampMs: 1_700_000_000_000, key, value, headers: [] };
}
