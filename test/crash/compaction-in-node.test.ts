/** Tests compaction on a running node, during produces and fetches and across restarts and kills. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { type KeyedRecord, readKeyed } from '../support/clients/read-partition.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { eventually } from '../support/nodes/until.ts';
import { parseOffsetCheckpoint } from '../support/samples/offset-checkpoint.ts';
import { compacted, quickCleaner } from '../support/samples/quick-compaction.ts';
import { scaled } from '../support/samples/seeds.ts';

class KeyedLoad {
  readonly newest = new Map<string, string | null>();
  readonly #client: NodeClient;
  readonly #topic: string;
  #count = 0;

  constructor(client: NodeClient, topic: string) {
    this.#client = client;
    this.#topic = topic;
  }

  /** Produces a batch of 20 records over 50 keys, with occasional tombstones. */
  async produce(): Promise<void> {
    const builder = new BatchBuilder({});
    for (let record = 0; record < 20; record++) {
      const number = this.#count++;
      const key = `key-${(number * 7) % 50}`;
      const value = number % 11 === 0 ? null : `${number}-${'v'.repeat(100)}`;
      builder.append(Date.now(), Buffer.from(key), value === null ? null : Buffer.from(value));
      this.newest.set(key, value);
    }
    const { errorCode } = await this.#client.produce(this.#topic, 0, builder.build(checksum));
    assert.equal(errorCode, 0);
  }
}

function assertNewest(records: readonly KeyedRecord[], newest: ReadonlyMap<string, string | null>): void {
  const found = new Map<string, string | null>();
  for (const [index, { key, value, offset }] of records.entries()) {
    assert.ok(index === 0 || offset > records[index - 1]!.offset, 'offsets go up');
    found.set(key!, value);
  }
  for (const [key, value] of newest) if (value !== null || found.has(key)) assert.equal(found.get(key), value, key);
}

function sizeOf(node: Millrace, log: string): number {
  const directory = join(node.directory, log);
  const names = readdirSync(directory).filter((name) => name.endsWith('.log'));
  // A segment may have been replaced since the listing.
  return names.reduce(
    (bytes, name) => bytes + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

function cleanedOffset(node: Millrace, topic: string): number {
  let found = -1;
  const bytes = readFileSync(join(node.directory, checkpointFileNames.cleanedOffset));
  assert.ok(
    parseOffsetCheckpoint(bytes, (name, partition, offset) => {
      if (name === topic && partition === 0) found = offset;
    }),
  );
  return found;
}

test('a topic is compacted during produces and fetches, and its checkpoint survives a restart', async (t) => {
  const node = await startMillrace({ properties: quickCleaner }, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('compacted', 1, { configs: compacted });
  const load = new KeyedLoad(client, 'compacted');
  for (let batch = 0; batch < 100; batch++) {
    await load.produce();
    if (batch % 10 === 0) assertNewest(await readKeyed(client.wire, 'compacted', 0), load.newest);
  }
  await eventually(() => sizeOf(node, 'compacted-0') < 60_000, 'most of 250 KB is gone');
  const records = await readKeyed(client.wire, 'compacted', 0);
  assertNewest(records, load.newest);
  assert.ok(records.length < 600, `${records.length} of 2000 records`);
  assert.equal(await client.offset('compacted', 0, -1), 2000);
  await eventually(
    () => !readdirSync(join(node.directory, 'compacted-0')).some((name) => /\.(deleted|cleaned|swap)$/.test(name)),
    'nothing is left of what was replaced',
  );
  await node.stop();
  const cleaned = cleanedOffset(node, 'compacted');
  assert.ok(cleaned > 1000 && cleaned <= 2000, `cleaned up to ${cleaned}`);
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  const kept = await readKeyed(again.wire, 'compacted', 0);
  // The log may have been cleaned again, but must be otherwise unchanged.
  assertNewest(kept, load.newest);
  for (const record of kept) assert.ok(records.some((before) => isDeepStrictEqual(before, record)));
});

test('a kill in the middle of cleaning loses no key', async (t) => {
  const node = await startMillrace({ properties: quickCleaner }, t);
  let client = await NodeClient.connect(node.port, t);
  await client.createTopic('killed', 1, { configs: { ...compacted, 'flush.messages': '1' } });
  const newest = new Map<string, string | null>();
  for (let round = 0; round < scaled(4); round++) {
    const load = new KeyedLoad(client, 'killed');
    for (let batch = 0; batch < 40 + round; batch++) await load.produce();
    for (const [key, value] of load.newest) newest.set(key, value);
    await node.kill();
    await node.restart();
    client = await NodeClient.connect(node.port, t);
    assertNewest(await readKeyed(client.wire, 'killed', 0), newest);
  }
  await eventually(() => sizeOf(node, 'killed-0') < 60_000, 'it is cleaned all the same');
  assertNewest(await readKeyed(client.wire, 'killed', 0), newest);
});

test('tombstones are removed after delete.retention.ms, and compact,delete also deletes segments', async (t) => {
  const node = await startMillrace({ properties: { ...quickCleaner, 'log.retention.check.interval.ms': '200' } }, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('brief', 1, { configs: { ...compacted, 'delete.retention.ms': '0' } });
  const builder = new BatchBuilder({});
  for (const value of [Buffer.from('value'), null]) builder.append(Date.now(), Buffer.from('gone'), value);
  assert.equal((await client.produce('brief', 0, builder.build(checksum))).errorCode, 0);
  const load = new KeyedLoad(client, 'brief');
  // Only dirty logs are cleaned, and a tombstone is removed by the second cleaning that sees it.
  await eventually(async () => {
    for (let batch = 0; batch < 20; batch++) await load.produce();
    const records = await readKeyed(client.wire, 'brief', 0);
    assertNewest(records, load.newest);
    return records.every(({ key }) => key !== 'gone');
  }, 'neither the tombstone nor what it deleted is left');
  const both = { ...compacted, 'cleanup.policy': 'compact,delete', 'retention.bytes': '30000' };
  await client.createTopic('both', 1, { configs: both });
  const second = new KeyedLoad(client, 'both');
  for (let batch = 0; batch < 60; batch++) await second.produce();
  await eventually(async () => (await client.offset('both', 0, -2)) > 0, 'its oldest segments are deleted');
});

test('a log with a corrupt batch is reported once and skipped, and the others are cleaned', async (t) => {
  const quiet = { ...quickCleaner, 'log.cleaner.enable': 'false' };
  const node = await startMillrace({ properties: { ...quiet, 'log.cleaner.backoff.ms': '50' } }, t);
  const client = await NodeClient.connect(node.port, t);
  for (const topic of ['broken', 'sound']) {
    await client.createTopic(topic, 1, { configs: compacted });
    const load = new KeyedLoad(client, topic);
    for (let batch = 0; batch < 60; batch++) await load.produce();
  }
  await new Promise((resolve) => setTimeout(resolve, 1500));
  assert.ok(sizeOf(node, 'sound-0') > 130_000, 'with log.cleaner.enable=false nothing is cleaned');
  await node.stop();
  const path = join(node.directory, 'broken-0', `${'0'.repeat(20)}.log`);
  const bytes = readFileSync(path);
  bytes[5000]! ^= 1;
  writeFileSync(path, bytes);
  const size = sizeOf(node, 'broken-0');
  const second = await startMillrace({ properties: quickCleaner, directory: node.directory }, t);
  await eventually(() => sizeOf(second, 'sound-0') < 60_000, 'the sound one is cleaned');
  await eventually(() => second.output().includes('a log cannot be cleaned'), 'the other is named');
  await new Promise((resolve) => setTimeout(resolve, 1500));
  assert.equal(second.output().split('a log cannot be cleaned').length, 2, 'once');
  assert.equal(sizeOf(second, 'broken-0'), size);
});
