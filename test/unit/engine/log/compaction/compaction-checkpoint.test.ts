import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { formatCompactionCheckpoint, parseCompactionCheckpoint } from '#engine/log/state/compaction-checkpoint.ts';
import { truncatedEpoch } from '#engine/protocol/compaction-state.ts';
import { checksum } from '#native/checksum.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

const offset = fc.maxSafeNat();
const checkpoints = fc
  .tuple(fc.nat(), fc.tuple(offset, offset, offset, offset), fc.integer({ min: truncatedEpoch }))
  .map(([generation, offsets, compactedEpoch]) => {
    const [purgedTombstoneOffset, cleanOffset, purgedMarkerOffset, compactedOffset] = offsets.toSorted((a, b) => a - b);
    return {
      state: {
        generation,
        purgedTombstoneOffset,
        purgedMarkerOffset,
        cleanOffset,
        compactedOffset,
        compactedEpoch,
        lossOffset: purgedTombstoneOffset,
      },
      strays: [],
      isSettingAside: false,
    };
  });

test('the file has the documented lines', () => {
  const state = {
    generation: 1,
    purgedTombstoneOffset: 2,
    purgedMarkerOffset: 3,
    cleanOffset: 4,
    compactedOffset: 5,
    compactedEpoch: 6,
    lossOffset: 2,
  };
  const text = Buffer.from(formatCompactionCheckpoint(state, checksum)).toString();
  const lines = '0\n1 2 3 4 5 6 2 0';
  assert.equal(text, `${lines}\n${checksum.crc32c(Buffer.from(lines))}\n`);
});

test('a checkpoint is read as it was written, also with CRLF, and never with a flipped bit', () => {
  const property = fc.property(checkpoints, fc.nat(), fc.nat(7), (checkpoint, position, bit) => {
    const bytes = formatCompactionCheckpoint(checkpoint.state, checksum);
    const withCrlf = Buffer.from(Buffer.from(bytes).toString().replaceAll('\n', '\r\n'));
    for (const each of [bytes, withCrlf]) assert.deepEqual(parseCompactionCheckpoint(each, checksum), checkpoint);
    const at = position % bytes.length;
    assert.equal(parseCompactionCheckpoint(bytes.with(at, bytes[at] ^ (1 << bit)), checksum), null);
  });
  fc.assert(property, freshRuns(300));
});

test('a file with a right checksum and wrong contents is refused', () => {
  const id = 'a'.repeat(32);
  const parse = (text: string) =>
    parseCompactionCheckpoint(Buffer.from(`${text}\n${checksum.crc32c(Buffer.from(text))}\n`), checksum);
  assert.notEqual(parse(`0\n1 2 3 4 5 6 2 0\n${id} 7 8 9`), null);
  for (const text of [
    '0',
    '1\n1 2 3 4 5 6 2 0',
    '0\n1 2 3 4 5 6 2',
    '0\n1 2 3 4 5 x 2 0',
    '0\n1 5 3 4 5 6 2 0',
    '0\n1 2 6 4 5 6 2 0',
    '0\n1 2 3 6 5 6 2 0',
    '0\n1 2 3 4 5 6 2 1',
    '0\n1 2 3 4 5 6 2 0\n../x 7 8 9',
    `0\n1 2 3 4 5 6 2 0\n${id} 7 8`,
  ])
    assert.equal(parse(text), null, text);
});
