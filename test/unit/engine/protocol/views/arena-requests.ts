/** Requests laid out as in an arena: in shared memory, surrounded by other bytes. */
import assert from 'node:assert/strict';
import type { Arbitrary } from 'fast-check';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { uuidFromBytes } from '#engine/protocol/uuid.ts';
import { Writer } from '#engine/protocol/writer.ts';
import fc from '../../../../support/samples/fast-check.ts';

export const uuid = fc.uint8Array({ minLength: 16, maxLength: 16 }).map((bytes) => uuidFromBytes(bytes, 0));
export const name = fc.string({ maxLength: 40 });
export const tags = fc.constantFrom(
  [],
  [
    { tag: 3, data: Uint8Array.of(1) },
    { tag: 900, data: new Uint8Array(200) },
  ],
);

/** Where each request begins. */
export const start = 17;

export interface ArenaRequest {
  readonly bytes: Uint8Array;
  readonly end: number;
}

export function inArena(encode: (writer: Writer) => void): ArenaRequest {
  const writer = new Writer();
  encode(writer);
  const encoded = writer.toBytes();
  const bytes = new Uint8Array(new SharedArrayBuffer(encoded.length + 40)).fill(0xee);
  bytes.set(encoded, start);
  return { bytes, end: start + encoded.length };
}

/**
 * Asserts that a truncated or mutated request either fails to open with a ProtocolError, or can be iterated in full.
 */
export function assertDamageIsHarmless(
  requests: Arbitrary<ArenaRequest & { readonly version: number }>,
  open: (bytes: Uint8Array, end: number, version: number) => void,
  lookThrough: (end: number) => void,
): void {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 });
  let refused = 0;
  fc.assert(
    fc.property(requests, edits, fc.nat(), ({ bytes, end, version }, changes, truncateAt) => {
      for (const [at, value] of changes) bytes[start + (at % (end - start))] = value;
      const limit = changes.length === 0 ? start + (truncateAt % (end - start)) : end;
      try {
        open(bytes, limit, version);
      } catch (error) {
        assert.ok(error instanceof ProtocolError, String(error));
        refused++;
        return;
      }
      lookThrough(limit);
    }),
    { numRuns: 2000 },
  );
  assert.ok(refused > 100);
}

export const text = (bytes: Uint8Array, at: number, length: number): string =>
  Buffer.from(bytes.slice(at, at + length)).toString();
