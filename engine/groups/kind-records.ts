import type { Reader } from '../protocol/reader.ts';
import type { Writer } from '../protocol/writer.ts';
import { decodeKey, encodeKey } from './consumer/records.ts';
import type { KindRecord, PartCodec } from './group-kind.ts';
import { groupKinds, kindNamed } from './kinds.ts';

export function codecOf({ kind, part }: KindRecord): PartCodec<unknown> {
  return kindNamed(kind).codecs[part]!;
}

export function encodeKindKey(writer: Writer, record: KindRecord): void {
  encodeKey(writer, codecOf(record).names, record);
}

/** `value` starts after the version. Returns null for other record types. Throws ProtocolError. */
export function decodeKindRecord(keyType: number, key: Reader, value: Reader | null): KindRecord | null {
  for (const { type: kind, codecs } of groupKinds) {
    for (const [part, codec] of Object.entries(codecs)) {
      if (codec.keyType !== keyType) continue;
      return { kind, part, ...decodeKey(codec.names, key), value: value === null ? null : codec.decode(value) };
    }
  }
  return null;
}
