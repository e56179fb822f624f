import { isUtf8 } from 'node:buffer';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordPart } from '#engine/protocol/records/schema-reference.ts';
import { HttpError } from '../../common/http-error.ts';
import { readJsonText } from '../http/json-text.ts';
import type { Payloads } from './payloads.ts';

interface Readable {
  readonly type: string;
  readonly data: unknown;
  /** The schema that decoded the value. */
  readonly schemaId?: number;
}

/**
 * Decodes a value by its schema, as JSON or as text, falling back to hex. `isForPeople` formats decimals and times;
 * otherwise they keep the schema's JSON form, which can be produced again.
 */
async function readable(
  payloads: Payloads,
  record: ConsumerRecord,
  part: RecordPart,
  isForPeople: boolean,
): Promise<Readable> {
  const bytes = record[part];
  if (bytes === null) return { type: 'null', data: null };
  try {
    const decoded = await payloads.decode(record, part);
    if (decoded !== null) {
      const data = isForPeople ? decoded.readable() : decoded.value;
      return { type: decoded.schemaType.toLowerCase(), data, schemaId: decoded.schemaId };
    }
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
  }
  if (!isUtf8(bytes) || bytes.some(isControl)) return { type: 'hex', data: Buffer.from(bytes).toString('hex') };
  const text = new TextDecoder().decode(bytes);
  return /^\s*[[{]/.test(text) ? jsonOrText(text) : { type: 'text', data: text };
}

/**
 * Binary numbers are often valid UTF-8. Real text has few control characters besides tabs, newlines and terminal
 * escapes.
 */
function isControl(byte: number): boolean {
  return byte < 0x20 && (byte < 0x08 || byte > 0x0d) && byte !== 0x1b;
}

function jsonOrText(text: string): Readable {
  try {
    return { type: 'json', data: readJsonText(text) };
  } catch {
    return { type: 'text', data: text };
  }
}

export interface DescribedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** Values are in base64. */
  readonly headers: readonly { readonly name: string; readonly value: string | null }[];
  readonly key: unknown;
  readonly value: unknown;
  readonly keyType: string;
  readonly valueType: string;
  readonly keySchemaId?: number;
  readonly valueSchemaId?: number;
}

export async function describedRecord(
  payloads: Payloads,
  record: ConsumerRecord,
  isForPeople = false,
): Promise<DescribedRecord> {
  const { topic, partition, offset, timestampMs, headers } = record;
  const [key, value] = await Promise.all(
    (['key', 'value'] as const).map((part) => readable(payloads, record, part, isForPeople)),
  );
  const named = headers.map(({ key: name, value: bytes }) => ({
    name,
    value: bytes && Buffer.from(bytes).toString('base64'),
  }));
  return {
    topic,
    partition,
    offset,
    timestamp: timestampMs,
    headers: named,
    key: key!.data,
    value: value!.data,
    keyType: key!.type,
    valueType: value!.type,
    ...(key!.schemaId !== undefined && { keySchemaId: key!.schemaId }),
    ...(value!.schemaId !== undefined && { valueSchemaId: value!.schemaId }),
  };
}

/** The data needed to produce a key or value again. */
export interface OriginalPart {
  /** In base64. */
  readonly bytes: string | null;
  readonly messageIndexes?: readonly number[] | undefined;
}

/** `described` indicates which parts were decoded. */
export async function originalParts(
  payloads: Payloads,
  record: ConsumerRecord,
  described: DescribedRecord,
): Promise<Record<RecordPart, OriginalPart>> {
  const original = async (part: RecordPart): Promise<OriginalPart> => {
    const bytes = record[part];
    const decoded = described[`${part}Type`] === 'protobuf' ? await payloads.decode(record, part) : null;
    return { bytes: bytes && Buffer.from(bytes).toString('base64'), messageIndexes: decoded?.messageIndexes };
  };
  return { key: await original('key'), value: await original('value') };
}
