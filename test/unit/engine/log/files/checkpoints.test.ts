import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textHash } from '#engine/base/text-hash.ts';
import {
  type CheckpointedOffset,
  formatCleanShutdown,
  OffsetCheckpoint,
  parseCleanShutdown,
} from '#engine/log/files/checkpoints.ts';
import {
  deletedDirectoryName,
  offsetFileName,
  parseDirectoryName,
  parseOffsetFileName,
} from '#engine/log/files/file-names.ts';
import { formatPartitionMetadata, parsePartitionMetadata } from '#engine/log/files/partition-metadata.ts';
import { encodeText, parseInteger } from '#engine/log/files/text-lines.ts';
import { formatOffsetCheckpoint, parseOffsetCheckpoint } from '../../../../support/samples/offset-checkpoint.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

function parsed(bytes: Uint8Array): CheckpointedOffset[] | null {
  const entries: CheckpointedOffset[] = [];
  const isGood = parseOffsetCheckpoint(bytes, (topic, partition, offset) => entries.push({ topic, partition, offset }));
  return isGood ? entries : null;
}

test('negative zero is parsed as 0', () => {
  assert.ok(Object.is(parseInteger('-0', 0, 9), 0));
  assert.deepEqual(parsed(encodeText('0\n1\na 0 -0\n')), [{ topic: 'a', partition: 0, offset: 0 }]);
});

test('an offset checkpoint round-trips, and a malformed one is rejected', () => {
  const entries = [
    { topic: 'a', partition: 0, offset: 12 },
    { topic: 'b.c-d_e', partition: 2147483647, offset: Number.MAX_SAFE_INTEGER },
  ];
  assert.deepEqual(parsed(formatOffsetCheckpoint(entries)), entries);
  assert.deepEqual(parsed(formatOffsetCheckpoint([])), []);
  const bad = [
    '',
    '1\n0\n',
    '0\n',
    '0\nx\n',
    '0\n1\n',
    '0\n0\na 0 1\n',
    '0\n1\na 0\n',
    '0\n1\na -1 1\n',
    '0\n1\na 0 9007199254740993\n',
  ];
  for (const text of bad) assert.equal(parsed(encodeText(text)), null, JSON.stringify(text));
  assert.equal(parsed(encodeText(`0\n1\n${'x'.repeat(600)} 0 1\n`)), null);
});

test('the bytes and the checksum of an offset checkpoint match those of its lines as text', () => {
  const random = new SeededRandom(1);
  const powers = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent);
  const offsets = [-1, Number.MAX_SAFE_INTEGER, ...powers.flatMap((power) => [power - 1, power, power + 1])];
  const topics = ['a', 'b.c-d_e', 't'.repeat(249)];
  const entries = Array.from({ length: 2000 }, (_, index) => ({
    topic: topics[random.below(topics.length)]!,
    partition: 0x7fffffff >> random.below(32),
    offset: offsets[index % offsets.length]!,
  }));
  const checkpoint = new OffsetCheckpoint();
  for (const part of [entries.slice(0, 1), [], entries.slice(1)]) checkpoint.add(part);
  checkpoint.addChecksum();
  const lines = entries.map(({ topic, partition, offset }) => `${topic} ${partition} ${offset}\n`).join('');
  assert.equal(Buffer.from(checkpoint.toBytes()).toString(), `0\n2001\n${lines}#checksum 0 ${textHash(lines)}\n`);
});

test('the clean-shutdown marker carries the broker epoch', () => {
  assert.equal(parseCleanShutdown(formatCleanShutdown(42)), 42);
  assert.equal(parseCleanShutdown(new Uint8Array(0)), -1);
  assert.equal(parseCleanShutdown(Uint8Array.of(0xff, 0)), -1);
});

test('partition.metadata names the topic by its id', () => {
  const topicId = 'mJ0wfgvBSt2cEv-a1_9kGw';
  for (const rest of ['', 'a\n\0'])
    assert.deepEqual(parsePartitionMetadata(formatPartitionMetadata(topicId, rest)), {
      topicId,
      rest: encodeText(rest),
    });
  for (const end of ['\n', '\r\n'])
    assert.deepEqual(parsePartitionMetadata(encodeText(`version: 0${end}topic_id: ${topicId}${end}`)), {
      topicId,
      rest: encodeText(''),
    });
  for (const bad of ['', 'version: 1\ntopic_id: mJ0wfgvBSt2cEv-a1_9kGw', 'version: 0\ntopic_id: short', 'version: 0']) {
    assert.equal(parsePartitionMetadata(encodeText(bad)), null);
  }
});

test('file and directory names are formatted and parsed', () => {
  assert.equal(offsetFileName(1234, '.log'), '00000000000000001234.log');
  assert.deepEqual(parseOffsetFileName('00000000000000001234.index.deleted'), {
    offset: 1234,
    suffix: '.index.deleted',
  });
  for (const name of [
    '',
    '1234.log',
    '0000000000000000123x.log',
    '99999999999999999999.log',
    'leader-epoch-checkpoint',
  ]) {
    assert.equal(parseOffsetFileName(name), null);
  }
  const hex = '0123456789abcdef0123456789abcdef';
  const deleted = deletedDirectoryName('a-b.c', 3, hex);
  assert.equal(deleted, `a-b.c-3.${hex}-delete`);
  assert.deepEqual(parseDirectoryName(deleted), { kind: 'deleted', topic: 'a-b.c', partition: 3 });
  assert.deepEqual(parseDirectoryName('a-b.c-3'), { kind: 'partition', topic: 'a-b.c', partition: 3 });
  for (const name of ['a', 'a-', '-1', 'a-x', 'a-99999999999'])
    assert.equal(parseDirectoryName(name).kind, 'other', name);
  assert.ok(deletedDirectoryName('t'.repeat(249), 2147483647, hex).length <= 255);
});
