import { isUtf8 } from 'node:buffer';

/**
 * Validates a key or value against its schema, and returns the violation or null. `indexes` holds the Protobuf message
 * indexes if a header names the schema; otherwise they prefix the content.
 */
export type PayloadValidator = (content: Buffer, indexes: Buffer | null) => string | null;

/** Aborts a validation. Its message is returned to the client. */
export class SchemaViolation extends Error {}

const shortText = 32;

/** Rejects invalid UTF-8, which some consumers cannot decode. */
export function checkText(bytes: Buffer, at: number, end: number): void {
  // Fast path for short ASCII strings, which is cheaper than calling Node's check.
  if (end - at <= shortText) {
    let place = at;
    while (place < end && bytes[place]! < 0x80) place++;
    if (place === end) return;
  }
  if (!isUtf8(bytes.subarray(at, end))) throw new SchemaViolation('a string is not valid UTF-8');
}

/** Runs `compare`, and returns the message of any SchemaViolation that it throws. */
export function reasonOf(compare: () => void): string | null {
  try {
    compare();
    return null;
  } catch (error) {
    if (error instanceof SchemaViolation) return error.message;
    throw error;
  }
}
