/** The keys and values of generated records. */
import { randomFillSync, randomUUID } from 'node:crypto';
import type { Payload } from './workload.ts';

export const keyBytes = 16;

export function keyOf(seed: number, index: number): Uint8Array {
  return Buffer.from(`${seed}-${index}`.padStart(keyBytes, '0'));
}

export function valueFor({ randomShare, bytes, lines, isJson }: Payload, length: number, seed: number): Uint8Array {
  if (bytes !== undefined) return bytes;
  // Multiples of a large prime visit every line once, and sample the whole file.
  if (lines !== undefined) return lines[(seed * 15_485_863) % lines.length];
  if (isJson === true) return jsonValue(length, seed);
  if (randomShare === null) return textValue(length, seed);
  return randomFillSync(new Uint8Array(length), 0, Math.round(length * randomShare));
}

/** A JSON event, padded to `length` in its last field. Below about 190 bytes, it is truncated. */
function jsonValue(length: number, seed: number): Uint8Array {
  const hash = Math.imul(seed + 1, 2_654_435_761) >>> 0;
  const event = {
    id: randomUUID(),
    type: ['order.created', 'order.paid', 'order.shipped'][hash % 3],
    time: new Date(1.8e12 + hash).toISOString(),
    customerId: hash % 1_000_000,
    amount: (hash % 100_000) / 100,
    currency: 'EUR',
    note: '',
  };
  event.note = Buffer.from(textValue(Math.max(0, length - JSON.stringify(event).length), seed)).toString();
  return Buffer.from(JSON.stringify(event)).subarray(0, length);
}

/** Log-like text with recurring words, which general-purpose codecs compress to about half. */
export function textValue(length: number, seed: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let state = (Math.imul(seed + 1, 2_654_435_761) >>> 0) | 1;
  for (let at = 0; at < length; ) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    const word = vocabulary[state >>> 23];
    bytes.set(word.subarray(0, length - at), at);
    at += word.length;
  }
  return bytes;
}

const vocabulary: readonly Uint8Array[] = makeWords(512);

function makeWords(count: number): Uint8Array[] {
  let state = 1;
  const next = (below: number) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
  return Array.from({ length: count }, () => {
    const letters = Array.from({ length: 2 + next(8) }, () => String.fromCharCode(0x61 + next(26)));
    return Buffer.from(`${letters.join('')} `);
  });
}
