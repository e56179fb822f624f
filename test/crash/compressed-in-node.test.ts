/**
 * Tests recompression, large compressed batches and decompression bombs in a node's background pool, including
 * ordering.
 */
import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { batchHeaderBytes, batchLayout, logOverheadBytes } from '#engine/protocol/batch-layout.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchCodec } from '#engine/protocol/records/batch-view.ts';
import { writeInt16, writeInt32 } from '#engine/protocol/records/big-endian.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { requireKcat, runKcat } from '../support/clients/kcat.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { bombs } from '../support/samples/bombs.ts';
import { sealed } from '../support/samples/hostile-batches.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { testBatch } from '../support/worlds/log-fixture.ts';

const codecs = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;

/** Builds a batch with the given codec, and `payload` in place of its records. */
function compressed(codec: number, payload: Uint8Array): Uint8Array {
  const head = testBatch({ timestampMs: Date.now() }).subarray(0, batchHeaderBytes);
  return sealed(new Uint8Array(Buffer.concat([head, payload])), (bytes) => {
    writeInt32(bytes, batchLayout.batchLength, bytes.length - logOverheadBytes);
    writeInt16(bytes, batchLayout.attributes, codec);
  });
}

function storedCodecs(node: Millrace, log: string): Set<number> {
  const bytes = readFileSync(join(node.directory, log, '00000000000000000000.log'));
  return new Set(splitBatches(new Uint8Array(bytes)).map((batch) => batchCodec(batch, 0)));
}

const targets: readonly (readonly [keyof typeof codecs, string, Record<string, string>])[] = [
  ['none', 'uncompressed', {}],
  ['gzip', 'gzip', { 'compression.gzip.level': '9' }],
  ['gzip', 'gzip', { 'compression.gzip.level': '-1' }],
  ['snappy', 'snappy', {}],
  ['lz4', 'lz4', { 'compression.lz4.level': '1' }],
  ['lz4', 'lz4', { 'compression.lz4.level': '17' }],
  ['zstd', 'zstd', { 'compression.zstd.level': '-5' }],
  ['zstd', 'zstd', { 'compression.zstd.level': '19' }],
];

const node = await startMillrace({}, { after });

test("batches of every codec are stored with the topic's codec, in the order sent", async (t) => {
  if (!requireKcat(t)) return;
  const client = await NodeClient.connect(node.port, t);
  for (const [index, [codec, type, levels]] of targets.entries()) {
    const topic = `to-${codec}-${index}`;
    await client.createTopic(topic, 1, { configs: { 'compression.type': type, ...levels } });
    const sent: string[] = [];
    for (const from of Object.keys(codecs)) {
      // Alternate small and large batches, so that some are handled on the shard and some are offloaded.
      const values = Array.from({ length: 300 }, (_, n) => `${from}-${n}-${'x'.repeat(n % 100 < 50 ? 10 : 7000)}`);
      sent.push(...values);
      const args = ['-b', node.bootstrap, '-P', '-t', topic, '-p', '0', '-X', `compression.codec=${from}`];
      const { code, stderr } = await runKcat([...args, '-X', 'batch.num.messages=50', '-X', 'linger.ms=0'], {
        input: `${values.join('\n')}\n`,
      });
      assert.equal(code, 0, stderr);
    }
    const read = await client.read(topic);
    assert.deepEqual(
      read.map(({ value }) => value),
      sent,
      topic,
    );
    assert.deepEqual(storedCodecs(node, `${topic}-0`), new Set([codecs[codec]]), topic);
  }
});

test("a topic's compression level affects the size of its batches", async (t) => {
  const client = await NodeClient.connect(node.port, t);
  const random = new SeededRandom(1);
  const words = Array.from({ length: 40 }, (_, n) => `${'aeiou'[n % 5]}${n * n}`);
  const text = Array.from({ length: 20_000 }, () => words[random.below(words.length)]).join(' ');
  const batch = new BatchBuilder().append(Date.now(), null, Buffer.from(text)).build(checksum);
  for (const [codec, loose, tight] of [
    ['gzip', 1, 9],
    ['lz4', 9, 17],
    ['zstd', -20, 19],
  ] as const) {
    const sizes: number[] = [];
    for (const level of [loose, tight]) {
      const topic = `${codec}.${level}`;
      const configs = { 'compression.type': codec, [`compression.${codec}.level`]: String(level) };
      await client.createTopic(topic, 1, { configs: configs });
      assert.equal((await client.produce(topic, 0, batch)).errorCode, 0);
      sizes.push(statSync(join(node.directory, `${topic}-0`, '00000000000000000000.log')).size);
      assert.equal((await client.read(topic))[0]!.value, text);
    }
    assert.ok(sizes[1]! < sizes[0]!, `${codec}: ${sizes}`);
  }
});

test('requests on one connection keep their order while the first is offloaded', async (t) => {
  const client = await NodeClient.connect(node.port, t);
  const other = await NodeClient.connect(node.port, t);
  await client.createTopic('zstd', 2, { configs: { 'compression.type': 'zstd', 'max.message.bytes': '8000000' } });
  const large = { count: 3000, valueBytes: 1000 };
  for (let round = 0; round < 5; round++) {
    const away = client.produce('zstd', 0, large);
    // Another partition keeps serving, whatever happens to the first.
    assert.equal((await other.produce('zstd', 1)).errorCode, 0);
    const { errorCode, baseOffset } = await away;
    assert.deepEqual([errorCode, baseOffset], [0, BigInt(round * 3001)]);
    assert.equal((await client.produce('zstd', 0)).baseOffset, BigInt(round * 3001 + 3000));
  }
  assert.equal((await client.read('zstd')).length, 5 * 3001);
});

test('LogAppendTime is written into large compressed batches too', async (t) => {
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('stamped', 1, { configs: { 'message.timestamp.type': 'LogAppendTime' } });
  const plain = testBatch({ count: 4000, valueBytes: 500, timestampMs: 5 });
  const batch = compressed(codecs.gzip, gzipSync(plain.subarray(batchHeaderBytes)));
  const whole = sealed(batch, (bytes) => {
    bytes.set(plain.subarray(batchLayout.lastOffsetDelta, batchHeaderBytes), batchLayout.lastOffsetDelta);
  });
  const startMs = BigInt(Date.now());
  const response = await client.produce('stamped', 0, whole);
  assert.equal(response.errorCode, 0);
  assert.ok(response.logAppendTimeMs >= startMs);
  assert.equal((await client.read('stamped')).length, 4000);
});

test('decompression bombs are rejected, and the node keeps running', async (t) => {
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('bombed', 1, { configs: { 'max.message.bytes': '100000000' } });
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    for (const { name, bytes } of bombs(codec)) {
      const { errorCode } = await client.produce('bombed', 0, compressed(codecs[codec], bytes));
      assert.notEqual(errorCode, 0, `${codec}: ${name}`);
    }
  }
  assert.equal((await client.produce('bombed', 0)).baseOffset, 0n);
  assert.equal(node.isRunning, true);
});
