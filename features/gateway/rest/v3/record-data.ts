import * as v from 'valibot';
import { HttpError } from '../../../common/http-error.ts';
import { int32, oneOf, text } from '../../http/jackson-shapes.ts';
import { writeJson } from '../../http/json-text.ts';
import { anything, listOf, object, optional, type ValueOf } from '../../http/shapes.ts';
import type { Payloads, SchemaType, SchemaVersion } from '../../shared/payloads.ts';
import { bytesOfBase64, chosenSchema, encoded, newestSchema } from '../embedded.ts';
import { subjectBy, subjectStrategies } from './subject-strategies.ts';

const schemaTypes: Readonly<Record<string, SchemaType>> = { AVRO: 'AVRO', JSONSCHEMA: 'JSON', PROTOBUF: 'PROTOBUF' };
const typeOfSchema = { AVRO: 'AVRO', JSON: 'JSONSCHEMA', PROTOBUF: 'PROTOBUF' } as const;
const plainTypes = ['BINARY', 'JSON', 'STRING'];
/** Accepts any string, so that an unknown type fails only its own record. */
const typeName = v.pipe(text, v.metadata({ enum: [...plainTypes, ...Object.keys(schemaTypes)] }));

/** The key or the value of a record. */
export const recordData = object({
  type: optional(typeName),
  subject: optional(text),
  subject_name_strategy: optional(oneOf(...subjectStrategies)),
  schema_id: optional(int32),
  schema_version: optional(int32),
  schema: optional(text),
  /** Selects the Protobuf message, by default the first. Confluent's proxy lacks this field. */
  message_indexes: optional(listOf(int32, 1, 100)),
  data: anything,
});

type RecordData = ValueOf<typeof recordData>;

export interface EncodedData {
  readonly bytes: Uint8Array | null;
  /** The response's description of the data. */
  readonly described: object | undefined;
}

/** Throws HttpError if the data does not match its declared type or schema. */
export async function encodedData(
  payloads: Payloads,
  given: RecordData | undefined,
  topic: string,
  part: 'key' | 'value',
): Promise<EncodedData> {
  if (given === undefined) return { bytes: null, described: undefined };
  const type = given.type?.toUpperCase();
  rejectConflictingFields(given, type);
  if (given.data === null) return { bytes: null, described: { type: type ?? 'BINARY', size: 0 } };
  const stored = await schemaFor(payloads, given, type, { topic, part });
  if (stored === null) {
    const bytes = plainBytes(type ?? 'BINARY', given.data);
    return { bytes, described: { type: type ?? 'BINARY', size: bytes.length } };
  }
  const bytes = await encoded(payloads, stored, given.data, given.message_indexes);
  const named = { subject: stored.subject, schema_id: stored.id, schema_version: stored.version };
  return { bytes, described: { type: typeOfSchema[stored.schemaType], ...named, size: bytes.length } };
}

const schemaFields = ['subject', 'subject_name_strategy', 'schema_id', 'schema_version', 'schema'] as const;

/** Rejects conflicting fields, because ignoring one would write a record that the caller did not intend. */
function rejectConflictingFields(given: RecordData, type: string | undefined): void {
  if (type !== undefined && !plainTypes.includes(type) && schemaTypes[type] === undefined)
    throw new HttpError(400, `unknown type: ${given.type}`);
  const named = schemaFields.filter((name) => given[name] !== undefined);
  if (type !== undefined && plainTypes.includes(type) && named.length > 0)
    throw new HttpError(400, `'type=${type}' cannot be used with '${named[0]}'.`);
  if (given.subject !== undefined && given.subject_name_strategy !== undefined)
    throw new HttpError(400, "Only one of 'subject_name_strategy' or 'subject' can be used.");
  if (named.filter((name) => name.startsWith('schema')).length > 1)
    throw new HttpError(400, "Only one of 'schema_id', 'schema_version' or 'schema' can be used.");
}

/** Returns null for schemaless data. Without an explicit type, data is schemaless if the subject has no schema. */
async function schemaFor(
  payloads: Payloads,
  given: RecordData,
  type: string | undefined,
  of: { readonly topic: string; readonly part: 'key' | 'value' },
): Promise<SchemaVersion | null> {
  if (type !== undefined && plainTypes.includes(type)) return null;
  const { schema_id: id, schema_version: version, schema } = given;
  const schemaType = type === undefined ? undefined : schemaTypes[type];
  // With a schema ID, the subject name strategy is irrelevant.
  const strategy = id === undefined ? (given.subject_name_strategy ?? 'TOPIC_NAME') : 'TOPIC_NAME';
  const subject = given.subject ?? subjectBy(strategy, of, schema, schemaType ?? 'AVRO');
  const isChosen = type !== undefined || schemaFields.some((name) => given[name] !== undefined);
  if (!isChosen) return newestSchema(payloads, subject);
  return chosenSchema(payloads, { schemaType, subject, id, version, schema });
}

function plainBytes(type: string, data: unknown): Uint8Array {
  if (type === 'BINARY') return bytesOfBase64(data);
  if (type === 'JSON') return Buffer.from(writeJson(data));
  if (typeof data !== 'string') throw new HttpError(400, 'data of type STRING is not a string');
  return Buffer.from(data);
}
