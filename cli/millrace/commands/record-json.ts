/**
 * A lossless JSON line format for records, written by `millrace consume --format json` and read by `millrace produce
 * --json`.
 */
import { isUtf8 } from 'node:buffer';
import type { ProducerRecord } from '#client/producer.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import { didYouMean } from '#engine/base/similar-word.ts';
import { CommandError } from '#features/common/command-error.ts';

/** The timestamp of a record that has none. */
const noTimestamp = -1;
/** The range of a Date. Some clients write larger timestamps by mistake. */
const maxDateMs = 8.64e15;

export function recordJson(record: ConsumerRecord): string {
  const { partition, offset, timestampMs, key, value, headers } = record;
  const time = timestampMs === noTimestamp ? null : timeJson(timestampMs);
  return JSON.stringify({
    partition,
    offset,
    time,
    ...bytesJson('key', key),
    ...bytesJson('value', value),
    headers: headers.map((header) => ({ key: header.key, ...bytesJson('value', header.value) })),
  });
}

const timeJson = (ms: number): string | number => (Math.abs(ms) > maxDateMs ? ms : new Date(ms).toISOString());

/** Binary data is written to a separate field. */
function bytesJson(name: 'key' | 'value', bytes: Uint8Array | null): Readonly<Record<string, string | null>> {
  if (bytes === null) return { [name]: null };
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const text = { [name]: buffer.toString() };
  return isUtf8(bytes) ? text : { ...text, [`${name}Base64`]: buffer.toString('base64') };
}

type Fields = Readonly<Record<string, unknown>>;

const recordFields = ['partition', 'offset', 'time', 'key', 'keyBase64', 'value', 'valueBase64', 'headers'];
const headerFields = ['key', 'value', 'valueBase64'];

/** Ignores the offset, since the broker assigns a new one. Throws CommandError with the line number. */
export function recordOf(line: string, lineNumber: number): Omit<ProducerRecord, 'topic'> {
  try {
    return readRecord(line);
  } catch (error) {
    if (!(error instanceof FieldError || error instanceof SyntaxError)) throw error;
    throw new CommandError(
      `line ${lineNumber}: ${error.message}. With --json a line is a record as \`consume --format json\` prints it, ` +
        'at least {"value":"…"}; without it a line is a value as it is.',
    );
  }
}

class FieldError extends Error {}

function readRecord(line: string): Omit<ProducerRecord, 'topic'> {
  const fields = objectOf(JSON.parse(line), 'the line', recordFields);
  const { partition, time, headers = [] } = fields;
  if (!Array.isArray(headers)) throw new FieldError('"headers" is not a list');
  if (partition !== undefined && !isPartitionIndex(partition))
    throw new FieldError('"partition" is not a partition number');
  return {
    key: fields.key === undefined && fields.keyBase64 === undefined ? null : bytesOf(fields, 'key'),
    value: bytesOf(fields, 'value'),
    headers: headers.map((header) => headerOf(objectOf(header, 'a header', headerFields))),
    ...(partition === undefined ? {} : { partition }),
    ...(time === undefined ? {} : { timestampMs: timeOf(time) }),
  };
}

function objectOf(json: unknown, what: string, known: readonly string[]): Fields {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw new FieldError(`${what} is not an object`);
  const unknown = Object.keys(json).find((name) => !known.includes(name));
  if (unknown === undefined) return json as Fields;
  throw new FieldError(`${what} has an unknown field "${unknown}"${didYouMean(unknown, known)}`);
}

const isPartitionIndex = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) <= 0x7fff_ffff;

function headerOf(fields: Fields): NonNullable<ProducerRecord['headers']>[number] {
  if (typeof fields.key !== 'string') throw new FieldError('a header\'s "key" is missing or not a string');
  return { key: fields.key, value: bytesOf(fields, 'value') };
}

function bytesOf(fields: Fields, name: 'key' | 'value'): Uint8Array | string | null {
  const base64 = fields[`${name}Base64`];
  if (base64 !== undefined) {
    if (typeof base64 !== 'string' || !/^[\w+/-]*={0,2}$/.test(base64))
      throw new FieldError(`"${name}Base64" is not valid base64`);
    return Buffer.from(base64, 'base64');
  }
  const value = fields[name];
  if (value === null || typeof value === 'string') return value;
  throw new FieldError(value === undefined ? `there is no "${name}"` : `"${name}" is neither a string nor null`);
}

/** ISO 8601, or milliseconds since 1970. */
function timeOf(time: unknown): number {
  if (time === null) return noTimestamp;
  const ms = typeof time === 'string' ? Date.parse(time) : time;
  if (typeof ms !== 'number' || !Number.isInteger(ms)) throw new FieldError('"time" is not a valid time');
  return ms;
}
