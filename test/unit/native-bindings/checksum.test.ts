import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Checksum } from '#engine/base/codec.ts';
import { builtChecksum, plainChecksum } from '#native/checksum.ts';
import { nativeRecords } from '#native/native-records.ts';

/** The path for CPUs without wider instructions. */
const byInstruction: Checksum | null =
  nativeRecords === null
    ? null
    : {
        ...plainChecksum,
        crc32c: (bytes, initial = 0, start = 0, end = bytes.length) =>
          nativeRecords!.crc32cByInstruction(bytes, initial, start, end),
      };

/** RFC 3720, appendix B.4. */
const known: readonly (readonly [string, Uint8Array, number])[] = [
  ['empty input', new Uint8Array(0), 0],
  ['123456789', new TextEncoder().encode('123456789'), 0xe306_9283],
  ['32 zeros', new Uint8Array(32), 0x8a91_36aa],
  ['32 bytes of 0xff', new Uint8Array(32).fill(0xff), 0x62a8_ab43],
  ['32 ascending bytes', Uint8Array.from({ length: 32 }, (_, index) => index), 0x46dd_794e],
  ['32 descending bytes', Uint8Array.from({ length: 32 }, (_, index) => 31 - index), 0x113f_db5c],
];

for (const [name, checksum] of [
  ['records.c', builtChecksum],
  ['records.c, by instruction', byInstruction],
  ['plain', plainChecksum],
] as const) {
  if (checksum === null) continue;
  describe(name, () => {
    for (const [what, bytes, sum] of known) {
      test(what, () => assert.equal(checksum.crc32c(bytes), sum));
    }

    test('matches the plain implementation for any length and position', () => {
      const bytes = Uint8Array.from({ length: 70_000 }, (_, at) => (at * 31) ^ (at >> 5));
      for (const length of [
        95, 96, 191, 192, 255, 256, 767, 768, 769, 1023, 1024, 1025, 1279, 1280, 1535, 4096, 12_287, 12_288, 12_295,
        24_999, 28_671, 28_672, 57_345, 65_536,
      ]) {
        for (const at of [0, 1, 7]) {
          const part = bytes.subarray(at, at + length);
          assert.equal(checksum.crc32c(part), plainChecksum.crc32c(part), `${length} bytes from ${at}`);
          assert.equal(checksum.crc32c(part, 0xdead_beef), plainChecksum.crc32c(part, 0xdead_beef));
          assert.equal(checksum.crc32c(bytes, 0, at, at + length), checksum.crc32c(part), `${length} bytes at ${at}`);
        }
      }
    });

    test('continues an earlier checksum, in shared memory and at odd positions', () => {
      const shared = new Uint8Array(new SharedArrayBuffer(5000));
      for (let at = 0; at < shared.length; at++) shared[at] = (at * 31) ^ (at >> 7);
      const whole = checksum.crc32c(shared);
      for (const splitAt of [0, 1, 7, 8, 9, 63, 64, 100, 4999, 5000]) {
        const first = checksum.crc32c(shared.subarray(0, splitAt));
        assert.equal(checksum.crc32c(shared.subarray(splitAt), first), whole);
      }
      assert.equal(whole, plainChecksum.crc32c(shared.slice()));
    });
  });
}
