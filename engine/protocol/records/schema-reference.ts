import type { SchemaName } from '../../base/schema-ids.ts';
import type { RecordCursor } from './record-cursor.ts';

export type RecordPart = 'key' | 'value';

/** The headers in which Confluent's newer serializers name schemas. */
export const schemaHeaders: Readonly<Record<RecordPart, string>> = {
  key: '__key_schema_id',
  value: '__value_schema_id',
};

/** The first byte of a reference. */
const mark = { id: 0, guid: 1 } as const;
const idBytes = 4;
const guidBytes = 16;

/**
 * A record's reference to its key or value schema: an ID before the payload, or an ID or GUID in a header. The header
 * takes precedence. Fields are positions in the record's bytes, and one object is reused for all records of a batch.
 */
export class SchemaReference {
  readonly part: RecordPart;
  /** The schema's id, unless it is named by its GUID. */
  id = 0;
  /** Position of the GUID; -1 if there is none. */
  guidAt = -1;
  /** Position after the id or GUID. */
  end = 0;
  /** Position after the header that names the schema; -1 if the content begins with the id. */
  headerEnd = -1;
  private readonly header: Uint8Array;

  constructor(part: RecordPart) {
    this.part = part;
    this.header = Uint8Array.from(schemaHeaders[part], (letter) => letter.charCodeAt(0));
  }

  /** Returns `null` for an absent or null key or value, which has no schema, and `missing` if there is no reference. */
  readRecord(cursor: RecordCursor): 'found' | 'missing' | 'null' {
    const isKey = this.part === 'key';
    const length = isKey ? cursor.keyLength : cursor.valueLength;
    if (length < 0) return 'null';
    this.headerEnd = -1;
    if (cursor.headerCount > 0) {
      const headerAt = this.findHeader(cursor);
      if (this.headerEnd >= 0) return this.read(cursor.bytes, headerAt, this.headerEnd, true) ? 'found' : 'missing';
    }
    const at = isKey ? cursor.keyAt : cursor.valueAt;
    return this.read(cursor.bytes, at, at + length, false) ? 'found' : 'missing';
  }

  /** Reads a reference that begins at `at`. False if there is none. */
  read(bytes: Uint8Array, at: number, end: number, isHeader: boolean): boolean {
    const size = end - at - 1;
    if (size >= idBytes && bytes[at] === mark.id) {
      this.id = (bytes[at + 1]! << 24) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!;
      this.guidAt = -1;
      this.end = at + 1 + idBytes;
      return true;
    }
    if (!isHeader || size < guidBytes || bytes[at] !== mark.guid) return false;
    this.guidAt = at + 1;
    this.end = this.guidAt + guidBytes;
    return true;
  }

  /** Whether the reference that was read names this schema. */
  refersTo(schema: SchemaName | null, bytes: Uint8Array): boolean {
    if (this.guidAt < 0) return schema === this.id;
    return schema !== null && typeof schema !== 'number' && startsAt(bytes, this.guidAt, schema);
  }

  /** Returns the ID, or a copy of the GUID. */
  nameIn(bytes: Uint8Array): SchemaName {
    return this.guidAt < 0 ? this.id : bytes.slice(this.guidAt, this.end);
  }

  /** The last matching header wins, as in Confluent's clients. Sets `headerEnd` unless the header's value is null. */
  private findHeader(cursor: RecordCursor): number {
    const { header } = this;
    let at = -1;
    cursor.rewindHeaders();
    while (cursor.nextHeader()) {
      if (cursor.headerKeyLength !== header.length || !startsAt(cursor.bytes, cursor.headerKeyAt, header)) continue;
      at = cursor.headerValueAt;
      this.headerEnd = cursor.headerValueLength < 0 ? -1 : at + cursor.headerValueLength;
    }
    return at;
  }
}

function startsAt(bytes: Uint8Array, at: number, wanted: Uint8Array): boolean {
  for (let index = 0; index < wanted.length; index++) if (bytes[at + index] !== wanted[index]) return false;
  return true;
}

/** For messages: `id 5`, or `GUID` with its usual text. */
export function describeSchema(schema: SchemaName): string {
  return typeof schema === 'number' ? `id ${schema}` : `GUID ${guidText(schema)}`;
}

/** Formats 16 bytes in the standard GUID notation. */
export function guidText(bytes: Uint8Array): string {
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}
