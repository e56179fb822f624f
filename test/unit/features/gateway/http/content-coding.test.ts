import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { inAcceptedCoding } from '#features/gateway/http/content-coding.ts';
import { Reply } from '#features/gateway/http/route.ts';

test('only callers that ask for gzip get it', () => {
  const page = new Reply(200, gzipSync('page'), { 'Content-Encoding': 'gzip', Vary: 'Accept' });
  const codingFor = (header: string | null) => {
    const { body, headers } = inAcceptedCoding(page, header);
    assert.equal(headers.Vary, 'Accept, Accept-Encoding');
    const isPlain = Buffer.from(body as Uint8Array).toString() === 'page';
    assert.equal(isPlain, headers['Content-Encoding'] === undefined);
    return headers['Content-Encoding'] ?? 'none';
  };
  for (const header of ['gzip', 'br;q=1.0, GZIP;q=0.8', '*', 'deflate, *;q=0.5'])
    assert.equal(codingFor(header), 'gzip');
  for (const header of [null, '', 'identity', 'gzip;q=0', 'br', '*;q=0', 'gzip;q=0, *'])
    assert.equal(codingFor(header), 'none');
  const text = new Reply(200, 'text');
  assert.equal(inAcceptedCoding(text, null), text);
});
