import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { messageLimits } from '#engine/base/limits.ts';
import { readSchema } from '#tools/generate/output.ts';
import { extensionSamples } from './extension-samples.ts';
import { codecOf, decodeAll, encodeToBytes, normal, overTheWire, toHex } from './generated-codec.ts';

const { messages } = readSchema();
const codecNamed = (name: string) => codecOf(messages.find((message) => message.name === name)!);
const lines = readFileSync(new URL('extensions.txt', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n');
const golden = new Map(lines.map((line) => line.split(' ') as [string, string]));

for (const [title, name, version, sample] of extensionSamples) {
  test(`${title} keeps its bytes`, async () => {
    const codec = await codecNamed(name);
    const hex = golden.get(title)!;
    assert.equal(toHex(encodeToBytes(codec, sample, version)), hex);
    const decoded = decodeAll(codec, Buffer.from(hex, 'hex'), version);
    assert.partialDeepStrictEqual(normal(decoded), normal(sample));
    assert.equal(toHex(encodeToBytes(codec, decoded, version)), hex);
  });
}

function hasProperty(value: unknown, name: string): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Object.hasOwn(value, name) || Object.values(value).some((each) => hasProperty(each, name));
}

test('every extension has golden bytes', () => {
  assert.equal(golden.size, extensionSamples.length);
  for (const { name, extensions } of messages) {
    for (const { field } of extensions) {
      const isCovered = extensionSamples.some((each) => each[1] === name && hasProperty(each[3], field.name));
      assert.ok(isCovered, `${name}.${field.name}`);
    }
  }
});

const withTag = (tag: number, data: Uint8Array) => ({ unknownTaggedFields: [{ tag, data }] });
const sampleOf = (title: string) => extensionSamples.find((each) => each[0] === title)![3];

test('JSON with the wrong shape is rejected with the path of the error', async () => {
  const codec = await codecNamed('DescribeLogDirsResponse');
  const read = (tag: number, text: string) => overTheWire(codec, withTag(tag, Buffer.from(text)), 5);
  assert.throws(() => read(0x4d52, '{"shards":[{"sinceMs":"1"}]}'), {
    reason: 'bad-json',
    message: 'load/shards/0/sinceMs must be a number',
  });
  assert.throws(() => read(0x4d52, '{"shards":'), /load is not JSON/);
  assert.throws(() => read(0x4d54, '"loud"'), /tierStatus must be an object/);
});

test('JSON may include fields from later releases', async () => {
  const codec = await codecNamed('DescribeLogDirsResponse');
  const text = JSON.stringify((sampleOf('tier-status') as { tierStatus: object }).tierStatus);
  const other = text.replace('{', '{"later":1,');
  const decoded = overTheWire(codec, withTag(0x4d54, Buffer.from(other)), 5);
  assert.partialDeepStrictEqual(decoded, sampleOf('tier-status'));
});

test('trailing bytes are accepted only in extensions that are declared extensible', async () => {
  const wakeList = overTheWire(
    await codecNamed('OffsetForLeaderEpochResponse'),
    withTag(0x4d57, Uint8Array.of(0, 7, 1, 1, 99)),
    4,
  );
  assert.partialDeepStrictEqual(wakeList, { wakeList: { errorCode: 7 } });
  const hold = await codecNamed('ListTransactionsRequest');
  assert.throws(() => overTheWire(hold, withTag(0x4d42, Uint8Array.of(0, 1, 2)), 2), { reason: 'trailing-bytes' });
});

test('an extension preserves unknown tagged fields, and needs a flexible message version', async () => {
  const codec = await codecNamed('DescribeGroupsRequest');
  const unknownTaggedFields = [1, 0x5000].map((tag) => ({ tag, data: Uint8Array.of(1) }));
  const request = { includeRebalances: true, unknownTaggedFields };
  assert.partialDeepStrictEqual(normal(overTheWire(codec, request, 6)), normal(request));
  assert.throws(() => encodeToBytes(codec, { includeRebalances: true }, 4), { reason: 'field-not-in-version' });
});

test('the elements of extensions count towards the limit of their message', async () => {
  const codec = await codecNamed('ListOffsetsRequest');
  const partition = withTag(0x4d52, new Uint8Array(8 * Math.ceil(messageLimits.elements / 2)));
  const request = { topics: [{ name: 't', partitions: [partition, partition] }] };
  assert.throws(() => overTheWire(codec, request, 9), { reason: 'count-too-large' });
});
