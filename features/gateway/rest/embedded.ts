import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordPart } from '#engine/protocol/records/schema-reference.ts';
import { HttpError } from '../../common/http-error.ts';
import { readJsonText, writeJson } from '../http/json-text.ts';
import type { Payloads, SchemaChoice, SchemaType, SchemaVersion } from '../shared/payloads.ts';

/** The JSON forms of records' keys and values. */
export const embeddedFormats = ['binary', 'json', 'avro', 'jsonschema', 'protobuf'] as const;
export type EmbeddedFormat = (typeof embeddedFormats)[number];

/** The limit of a body with records. It admits a record of 20 MB in base64. */
export const maxProduceBytes = 32 * 1024 * 1024;

/** Formats that need a schema. */
export const schemaTypeOf: Readonly<Partial<Record<EmbeddedFormat, SchemaType>>> = {
  avro: 'AVRO',
  jsonschema: 'JSON',
  protobuf: 'PROTOBUF',
};

const codes = { invalidValue: 400, invalidSchema: 42205, noSchema: 42207 } as const;
/** The registry's error codes for an invalid schema, and for a value that does not match its schema. */
const registryInvalidSchema = 42201;
const registryValidationFailed = 42203;

/** Resolves the caller's schema choice. Registry errors are rethrown with REST proxy codes, which differ in meaning. */
export async function chosenSchema(payloads: Payloads, choice: SchemaChoice): Promise<SchemaVersion> {
  try {
    return await payloads.choose(choice);
  } catch (error) {
    if (!(error instanceof HttpError) || !isInvalidRequest(error)) throw error;
    throw new HttpError(error.code === registryInvalidSchema ? codes.invalidSchema : codes.noSchema, error.message);
  }
}

/** The newest schema of a subject; null if it has none, or if the caller may not read schemas. Throws HttpError. */
export async function newestSchema(payloads: Payloads, subject: string): Promise<SchemaVersion | null> {
  try {
    return await payloads.choose({ subject });
  } catch (error) {
    if (error instanceof HttpError && (error.status === 404 || error.status === 403)) return null;
    throw error;
  }
}

/** Throws HttpError if the value does not fit the schema. */
export async function encoded(
  payloads: Payloads,
  schema: SchemaVersion,
  value: unknown,
  messageIndexes?: readonly number[],
): Promise<Uint8Array> {
  try {
    return await payloads.encode(schema, value, messageIndexes);
  } catch (error) {
    const isMisfit = error instanceof HttpError && error.code === registryValidationFailed;
    throw isMisfit ? new HttpError(codes.invalidValue, error.message) : error;
  }
}

/** Whether the request itself was invalid, as opposed to unauthorized or failed by the server. */
function isInvalidRequest({ status }: HttpError): boolean {
  return status !== 401 && status !== 403 && status < 500;
}

/** Encodes a key or value. Throws HttpError if it does not fit the format. */
export async function toBytes(
  payloads: Payloads,
  format: EmbeddedFormat,
  schema: SchemaVersion | null,
  value: unknown,
): Promise<Uint8Array | null> {
  if (value === null || value === undefined) return null;
  if (schema !== null) return encoded(payloads, schema, value);
  return format === 'json' ? Buffer.from(writeJson(value)) : bytesOfBase64(value);
}

/** Throws HttpError unless `value` is valid base64, because decoding would silently drop data. */
export function bytesOfBase64(value: unknown): Uint8Array {
  const errorOf = () =>
    new HttpError(codes.invalidValue, `not a valid base64 string: ${writeJson(value).slice(0, 100)}`);
  if (typeof value !== 'string') throw errorOf();
  const bytes = Buffer.from(value, 'base64');
  const given = value.replace(/\s+/g, '').replaceAll('-', '+').replaceAll('_', '/');
  const exact = bytes.toString('base64');
  // The padding is optional.
  if (given !== exact && given !== exact.replace(/=+$/, '')) throw errorOf();
  return bytes;
}

/** Throws HttpError if the record's key or value does not have this format. */
export async function fromBytes(
  payloads: Payloads,
  format: EmbeddedFormat,
  record: Pick<ConsumerRecord, RecordPart | 'headers'>,
  part: RecordPart,
): Promise<unknown> {
  const bytes = record[part];
  if (bytes === null) return null;
  if (format === 'binary') return Buffer.from(bytes).toString('base64');
  if (format === 'json') return readJsonText(utf8Of(bytes), 'a key or value');
  const decoded = await payloads.decode(record, part);
  if (decoded === null) throw new HttpError(codes.noSchema, `a record has no schema, but ${format} needs one`);
  return decoded.value;
}

function utf8Of(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new HttpError(codes.invalidValue, 'a key or value is not valid UTF-8');
  }
}
