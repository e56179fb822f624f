import { createInterface } from 'node:readline/promises';
import type { Readable } from 'node:stream';

/** Reads the answer to a confirmation prompt. End of input and an abort both count as no. */
export async function isConfirmed(stdin: Readable, signal?: AbortSignal): Promise<boolean> {
  const lines = createInterface({ input: stdin, signal });
  try {
    for await (const line of lines) return line.trim().toLowerCase() === 'y';
    return false;
  } finally {
    lines.close();
  }
}
