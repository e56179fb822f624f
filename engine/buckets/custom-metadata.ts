// The custom metadata of a segment as Aiven's plugin writes it: tagged fields of Kafka's protocol.
import { StoreError } from '../base/object-store.ts';
import type { SegmentStore, StoredSegment } from '../base/segment-store.ts';
import { nullIfMalformed } from '../protocol/null-if-malformed.ts';
import { Reader } from '../protocol/reader.ts';
import type { UnknownTaggedField } from '../protocol/types.ts';
import { Writer } from '../protocol/writer.ts';
import { mainKeyOf } from './segment-keys.ts';

export interface CustomFields {
  /** The total size of the segment's objects. */
  remoteSizeBytes?: number;
  prefix?: string;
  /** The key without its prefix and suffix. */
  mainKey?: string;
  /** The layout of the borrowed objects. Set only if the objects belong to another segment. */
  borrowedLayout?: SegmentStore['layout'];
}

const sizeTag = 0;
const prefixTag = 1;
const keyTag = 2;
/** Millrace's own tag. Aiven's plugin skips unknown tags. */
const borrowedTag = 10_000;

/** Null if there is no field. */
export function encodeCustomMetadata(fields: CustomFields): Uint8Array | null {
  const tagged: UnknownTaggedField[] = [];
  const add = (tag: number, value: number | string | undefined): void => {
    if (value === undefined) return;
    const writer = new Writer();
    if (typeof value === 'number') writer.varlong(BigInt(value));
    else writer.string(value, true);
    tagged.push({ tag, data: writer.toBytes() });
  };
  add(sizeTag, fields.remoteSizeBytes);
  add(prefixTag, fields.prefix);
  add(keyTag, fields.mainKey);
  add(borrowedTag, fields.borrowedLayout);
  if (tagged.length === 0) return null;
  const writer = new Writer();
  writer.unknownTags(tagged);
  return writer.toBytes().slice();
}

/** Throws StoreError. */
export function decodeCustomMetadata(bytes: Uint8Array | null): CustomFields {
  if (bytes === null || bytes.length === 0) return {};
  const fields = nullIfMalformed(() => readFields(new Reader(bytes)));
  if (fields !== null) return fields;
  throw new StoreError('damaged', "The custom metadata of a segment is not in the format of Aiven's plugin");
}

/** Null for an unknown layout. Throws ProtocolError. */
function readFields(reader: Reader): CustomFields | null {
  const fields: CustomFields = {};
  for (const { tag, data } of reader.unknownTags()) {
    const value = new Reader(data);
    if (tag === sizeTag) fields.remoteSizeBytes = Number(value.varlong());
    else if (tag === prefixTag) fields.prefix = value.string(true);
    else if (tag === keyTag) fields.mainKey = value.string(true);
    else if (tag === borrowedTag) {
      const layout = value.string(true);
      if (layout !== 'aiven' && layout !== 'local') return null;
      fields.borrowedLayout = layout;
    }
  }
  reader.expectEnd();
  return fields;
}

/**
 * Builds custom metadata that lets any segment read the objects of `source` without ever deleting them. They are under
 * `prefix` in the same bucket or directory, in the given layout. If `source` is itself borrowed, the result refers to
 * the original objects.
 */
export function borrowedMetadata(source: StoredSegment, prefix: string, layout: SegmentStore['layout']): Uint8Array {
  const own = decodeCustomMetadata(source.customMetadata);
  if (own.borrowedLayout !== undefined) return encodeCustomMetadata(own)!;
  return encodeCustomMetadata({ prefix, mainKey: own.mainKey ?? mainKeyOf(layout, source), borrowedLayout: layout })!;
}
