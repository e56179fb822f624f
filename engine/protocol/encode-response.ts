import { ProtocolError } from './protocol-error.ts';
import type { Writer } from './writer.ts';

interface ResponseEncoder<T> {
  encode(writer: Writer, message: T, version: number): void;
}

/** How much of an error message is kept if it does not fit. */
const shortenedCharacters = 1000;

/**
 * Encodes a response. Error messages quote text from the client, which may have the maximum length of a string; if a
 * message does not fit, it is shortened. Throws ProtocolError if something else is too long, for example a name whose
 * invalid UTF-8 grew when it was decoded.
 */
export function encodeResponse<T>(codec: ResponseEncoder<T>, writer: Writer, response: T, version: number): void {
  const before = writer.sizeBytes;
  try {
    codec.encode(writer, response, version);
  } catch (error) {
    if (!isTooLong(error)) throw error;
    writer.truncateTo(before);
    codec.encode(writer, withShortMessages(response) as T, version);
  }
}

/** Whether text from a client is too long to be returned or recorded, which is not an error of the broker. */
export function isTooLong(error: unknown): error is ProtocolError {
  return error instanceof ProtocolError && error.reason === 'bad-length';
}

function withShortMessages(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withShortMessages);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, shortened(name, field)]));
}

function shortened(name: string, field: unknown): unknown {
  if (name !== 'errorMessage' || typeof field !== 'string') return withShortMessages(field);
  return field.length > shortenedCharacters ? `${field.slice(0, shortenedCharacters)}...` : field;
}
