import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import {
  DamagedBackup,
  decodeDocument,
  decodePart,
  encodeDocument,
  encodePart,
} from '#features/backup/format/documents.ts';
import type { Manifest, PartitionEntry } from '#features/backup/format/manifest.ts';
import { manifestShape, partitionsShape } from '#features/backup/format/manifest-shapes.ts';
import { CommandError } from '#features/common/command-error.ts';

const runs = { seed: Number(process.env.MILLRACE_SEED ?? 1), numRuns: 100 };
const sha = 'a'.repeat(64);
const topic = {
  name: 'orders',
  id: 'A'.repeat(22),
  partitionCount: 1,
  replicationFactor: 3,
  configs: {},
  sizeBytes: 0,
  segmentCount: 0,
  parts: [sha],
};
const manifest: Manifest = {
  id: '20261225T211300123Z-1a2b3c',
  clusterId: 'c',
  takenAtMs: 1,
  finishedAtMs: 2,
  selection: null,
  highestProducerId: '-1',
  topics: [topic],
  groups: sha,
  access: sha,
  addedBytes: 0,
  warnings: [],
};
const read = (bytes: Uint8Array) => decodeDocument(bytes, manifestShape, 'it');

function readPartitions(value: unknown) {
  const { name, bytes } = encodePart(value);
  return decodePart(bytes(), name, partitionsShape, 'it');
}

test('a manifest round-trips with arbitrary strings', () => {
  const text = fc.oneof(
    fc.string({ unit: fc.constantFrom('a', '\n', '\r', '"', '\\', '\u2028', '\ud800', 'é', '😀') }),
    fc.constant('__proto__'),
  );
  const property = fc.property(fc.array(fc.tuple(text, text)), fc.array(text), (pairs, warnings) => {
    const written = { ...manifest, warnings, topics: [{ ...topic, configs: Object.fromEntries(pairs) }] };
    assert.deepEqual(read(encodeDocument(written)), written);
  });
  fc.assert(property, runs);
});

test('a manifest with a BOM and CRLF reads like a clean one', () => {
  const text = Buffer.from(encodeDocument(manifest)).toString();
  assert.deepEqual(read(Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`)), manifest);
});

test('every changed bit and every truncation of a manifest is refused', () => {
  const bytes = Uint8Array.from(encodeDocument(manifest));
  for (let at = 0; at < bytes.length - 1; at++) {
    assert.throws(() => read(bytes.subarray(0, at)), DamagedBackup);
    assert.throws(() => read(bytes.with(at, bytes[at]! ^ (1 << (at % 8)))), CommandError);
  }
});

test('any JSON value in a manifest field is read unchanged or rejected with its JSON path', () => {
  const names = (value: object) => fc.constantFrom(...Object.keys(value));
  const property = fc.property(fc.jsonValue(), names(manifest), names(topic), (value, field, topicField) => {
    for (const changed of [
      { ...manifest, [field]: value },
      { ...manifest, topics: [{ ...topic, [topicField]: value }] },
    ]) {
      try {
        assert.equal(JSON.stringify(read(encodeDocument(changed))), JSON.stringify(changed));
      } catch (error) {
        assert.match(String(error), new RegExp(`it is damaged: /(${field}|topics/0/${topicField})\\S* must be`));
      }
    }
  });
  fc.assert(property, runs);
});

test('names that escape the backup location, and newer versions, are rejected', () => {
  for (const wrong of [{ name: '..' }, { name: 'a/b' }, { id: '../../../../../../../x' }, { parts: ['../x'] }]) {
    assert.throws(() => read(encodeDocument({ ...manifest, topics: [{ ...topic, ...wrong }] })), DamagedBackup);
  }
  const later = Buffer.from(encodeDocument(manifest)).toString().replace('backup 1', 'backup 2');
  assert.throws(() => read(Buffer.from(later)), /format version 2; this Millrace reads version 1/);
});

test('segments must cover their partition without a gap', () => {
  const property = fc.property(
    fc.array(fc.integer({ min: 1, max: 1e9 }), { minLength: 1 }),
    fc.nat(),
    (lengths, pick) => {
      let endOffset = 5;
      const segments = lengths.map((length) => {
        const startOffset = endOffset;
        endOffset += length;
        const content = { sizeBytes: 1, maxTimestampMs: -1, hasAborts: false, hasDelayMarks: false, checksums: null };
        return {
          segmentId: topic.id,
          startOffset,
          endOffset: endOffset - 1,
          leaderEpochs: [{ epoch: 0, startOffset }],
          ...content,
        };
      });
      const base = { takenAtMs: 0, sizeBytes: 0 };
      const entry: PartitionEntry = {
        partition: 0,
        startOffset: 5,
        endOffset,
        leaderEpoch: 0,
        segments,
        openTransactions: [],
        base,
      };
      assert.deepEqual(readPartitions({ partitions: [entry] }), { partitions: [entry] });
      const holed = { ...entry, segments: segments.toSpliced(pick % segments.length, 1) };
      assert.throws(() => readPartitions({ partitions: [holed] }), /has no segment that begins|ends at offset/);
    },
  );
  fc.assert(property, runs);
});
