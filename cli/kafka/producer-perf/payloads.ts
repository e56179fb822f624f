/** Keys and values that the performance test sends. */
import { readFileSync } from 'node:fs';
import { CommandError } from '#features/common/command-error.ts';

/** Returns the key or value of the record with this index. */
export type BytesGenerator = (index: number) => Uint8Array | null;

const letterA = 65;
const letters = 26;
/** Payloads are slices of a pool of random letters, so they vary at almost no cost. */
const poolBytes = 4 * 1024 * 1024;

/** Mulberry32: a seeded generator of numbers from 0 up to 2^32. */
export function randomNumbers(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b_79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return (mixed ^ (mixed >>> 14)) >>> 0;
  };
}

export function randomPayloads(sizeBytes: number, count: number, random: () => number): BytesGenerator {
  const pool = new Uint8Array(sizeBytes + Math.min(poolBytes, sizeBytes * count));
  for (let at = 0; at < pool.length; at++) pool[at] = letterA + (random() % letters);
  const starts = pool.length - sizeBytes + 1;
  return () => {
    const start = random() % starts;
    return pool.subarray(start, start + sizeBytes);
  };
}

/** Picks payloads at random from a delimited file. Throws CommandError. */
export function payloadsOfFile(
  path: string,
  delimiter: string,
  random: () => number,
  say: (line: string) => void,
): BytesGenerator {
  say(`Reading payloads from: ${path}`);
  let text = '';
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw new CommandError((error as Error).message);
  }
  if (text === '') throw new CommandError('File does not exist or empty file provided.');
  const payloads = text.split(delimiter);
  while (payloads.at(-1) === '') payloads.pop();
  if (payloads.length === 0) throw new CommandError(`${path} holds nothing but delimiters.`);
  say(`Number of records read: ${payloads.length}`);
  const bytes = payloads.map((payload) => Buffer.from(payload));
  return () => bytes[random() % bytes.length]!;
}

export const monotonicPayloads: BytesGenerator = (index) => Buffer.from(String(index));

export function keys(distribution: string, range: number, random: () => number): BytesGenerator {
  if (distribution === 'none') return () => null;
  const isRandom = distribution === 'random';
  return (index) => Buffer.from(String(isRandom ? random() % range : index % range));
}
