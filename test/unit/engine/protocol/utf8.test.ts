import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeInterned, decodeUtf8, encodeUtf8, utf8Bytes } from '#engine/protocol/utf8.ts';
import fc from '../../../support/samples/fast-check.ts';

const encode = (text: string): Uint8Array => {
  const bytes = new Uint8Array(utf8Bytes(text));
  assert.equal(encodeUtf8(text, bytes, 0), bytes.length);
  return bytes;
};

test("strings round-trip, and match the platform's UTF-8 encoding", () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary', maxLength: 200 }), (text) => {
      const bytes = encode(text);
      assert.deepEqual(bytes, new Uint8Array(Buffer.from(text)));
      assert.equal(decodeUtf8(bytes, 0, bytes.length), text);
    }),
  );
  for (const length of [23, 24, 25, 4096, 4097, 30000]) {
    for (const text of ['a'.repeat(length), `${'a'.repeat(length)}é`]) {
      const bytes = encode(text);
      assert.equal(decodeUtf8(bytes, 0, bytes.length), text);
    }
  }
});

test('malformed bytes become as many U+FFFD as in Java', () => {
  // The results of `new String(bytes, UTF_8)` in Java 17.
  const cases: readonly (readonly [hex: string, text: string])[] = [
    ['eda080', '\ufffd'],
    ['e282', '\ufffd'],
    ['e28241', '\ufffdA'],
    ['f09080', '\ufffd'],
    ['f0808080', '\ufffd\ufffd\ufffd\ufffd'],
    ['c080', '\ufffd\ufffd'],
    ['e08080', '\ufffd\ufffd\ufffd'],
    ['f580', '\ufffd\ufffd'],
    ['eda08041ffe282', '\ufffdA\ufffd\ufffd'],
  ];
  for (const [hex, text] of cases) {
    const bytes = Buffer.from(hex, 'hex');
    assert.equal(decodeUtf8(bytes, 0, bytes.length), text, hex);
  }
});

test('a lone surrogate is written as a question mark', () => {
  assert.deepEqual([...encode('a\ud800b')], [97, 63, 98]);
  assert.deepEqual([...encode('\udc00\ud800')], [63, 63]);
});

test('interned decoding matches plain decoding, regardless of earlier inputs', () => {
  const texts = fc.array(fc.uint8Array({ maxLength: 3 }), { minLength: 100 });
  fc.assert(
    fc.property(texts, (all) => {
      for (const bytes of [...all, ...all]) {
        assert.equal(decodeInterned(bytes, 0, bytes.length), decodeUtf8(bytes, 0, bytes.length));
      }
    }),
  );
});
