// The custom metadata of a segment as Aiven's plugin writes it: tagged fields of Kafka's protocol.
import { StoreError } from '../base/object-store.ts';
import type { SegmentStore, StoredSegment } from '../base/segment-store.ts';
import { mainKeyOf } from './segment-keys.ts';

export interface CustomFields {
  /** Of all objects together. */
  remoteSizeBytes?: number;
  prefix?: string;
  /** What follows the prefix, without the ending. */
  mainKey?: string;
  /** The objects belong to another, and have this layout. */
  borrowedLayout?: SegmentStore['layout'];
}

const sizeTag = 0;
const prefixTag = 1;
const keyTag = 2;
/** Ours. Aiven's plugin skips a tag that it does not know. */
const borrowedTag = 10_000;

function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return [...bytes, rest];
}

function compactString(text: string): number[] {
  const bytes = Buffer.from(text);
  return [...varint(bytes.length + 1), ...bytes];
}

/** Null if there is no field. */
export function encodeCustomMetadata(fields: CustomFields): Uint8Array | null {
  const tagged: [number, number[]][] = [];
  if (fields.remoteSizeBytes !== undefined) tagged.push([sizeTag, varint(fields.remoteSizeBytes * 2)]);
  if (fields.prefix !== undefined) tagged.push([prefixTag, compactString(fields.prefix)]);
  if (fields.mainKey !== undefined) tagged.push([keyTag, compactString(fields.mainKey)]);
  if (fields.borrowedLayout !== undefined) tagged.push([borrowedTag, compactString(fields.borrowedLayout)]);
  if (tagged.length === 0) return null;
  const body = tagged.flatMap(([tag, bytes]) => [...varint(tag), ...varint(bytes.length), ...bytes]);
  return Uint8Array.from([tagged.length, ...body]);
}

function damaged(): StoreError {
  return new StoreError('damaged', "The custom metadata of a segment is not in the format of Aiven's plugin");
}

class Cursor {
  rest: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.rest = bytes;
  }

  take(count: number): Uint8Array {
    if (count < 0 || count > this.rest.length) throw damaged();
    const taken = this.rest.subarray(0, count);
    this.rest = this.rest.subarray(count);
    return taken;
  }

  varint(): number {
    for (let value = 0, weight = 1; weight < 2 ** 64; weight *= 128) {
      const [byte] = this.take(1);
      value += (byte % 128) * weight;
      if (byte < 128) return value;
    }
    throw damaged();
  }

  text(): string {
    return Buffer.from(this.take(this.varint() - 1)).toString();
  }
}

export function decodeCustomMetadata(bytes: Uint8Array | null): CustomFields {
  const fields: CustomFields = {};
  if (bytes === null || bytes.length === 0) return fields;
  const cursor = new Cursor(bytes);
  for (let count = cursor.varint(); count > 0; count--) {
    const tag = cursor.varint();
    const value = new Cursor(cursor.take(cursor.varint()));
    if (tag === sizeTag) fields.remoteSizeBytes = value.varint() / 2;
    else if (tag === prefixTag) fields.prefix = value.text();
    else if (tag === keyTag) fields.mainKey = value.text();
    else if (tag === borrowedTag) {
      const layout = value.text();
      if (layout !== 'aiven' && layout !== 'local') throw damaged();
      fields.borrowedLayout = layout;
    }
  }
  if (cursor.rest.length > 0) throw damaged();
  return fields;
}

/** See `SegmentStore.borrow`. A source that is itself borrowed passes on where its objects are. */
export function borrowedMetadata(source: StoredSegment, prefix: string, layout: SegmentStore['layout']): Uint8Array {
  const own = decodeCustomMetadata(source.customMetadata);
  if (own.borrowedLayout !== undefined) return encodeCustomMetadata(own)!;
  return encodeCustomMetadata({ prefix, mainKey: own.mainKey ?? mainKeyOf(layout, source), borrowedLayout: layout })!;
}
