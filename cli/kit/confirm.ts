import { createInterface } from 'node:readline/promises';
import type { Readable } from 'node:stream';

/** Reads the answer to a question. Input that ends without one counts as no. */
export async function isConfirmed(stdin: Readable): Promise<boolean> {
  const lines = createInterface({ input: stdin });
  try {
    for await (const line of lines) return line.trim().toLowerCase() === 'y';
    return false;
  } finally {
    lines.close();
  }
}
