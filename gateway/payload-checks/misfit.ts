import { isUtf8 } from 'node:buffer';

/**
 * Compares the content of a key or value with its schema, and returns why it does not fit, or null. `indexes` has the
 * place of a Protobuf message if a header names the schema; otherwise the content begins with it.
 */
export type FindMisfit = (content: Buffer, indexes: Buffer | null) => string | null;

/** Ends a comparison. Its message is a reason for clients. */
export class Misfit extends Error {}

const shortText = 32;

/** Refuses texts that are not UTF-8, which some readers cannot read. */
export function checkText(bytes: Buffer, at: number, end: number): void {
  // Most texts are short and ASCII, and then this costs less than a call of Node's check.
  if (end - at <= shortText) {
    let place = at;
    while (place < end && bytes[place]! < 0x80) place++;
    if (place === end) return;
  }
  if (!isUtf8(bytes.subarray(at, end))) throw new Misfit('a string is not valid UTF-8');
}

/** Calls `compare`, which throws a Misfit for a reason. */
export function reasonOf(compare: () => void): string | null {
  try {
    compare();
    return null;
  } catch (error) {
    if (error instanceof Misfit) return error.message;
    throw error;
  }
}
