import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eachFlip } from '#engine/base/bit-flips.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { correctBitFlips } from '#engine/quorum/correct-bit-flips.ts';
import { formatStorage } from '#engine/quorum/kraft-storage.ts';
import { decodeMetaProperties, encodeMetaProperties } from '#engine/quorum/meta-properties.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { isInSlice } from '../../../support/samples/seeds.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import {
  configRecord,
  metadataCodec,
  openNode,
  testVoter,
  until,
} from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const segment = '__cluster_metadata-0/00000000000000000000.log';

/** Four epochs, of which two have no records. */
async function writeDirectory() {
  const disk = new SimulatedDisk();
  const environment = { clock: new SteppedClock(), random: new SeededRandom(1), checksum, codec: metadataCodec };
  const quorum = { kind: 'initial-controllers', voters: [testVoter()] } as const;
  await formatStorage({ disks: [disk], metadata: disk }, { nodeId: 1, quorum }, environment);
  for (const count of [2, 0, 1, 0]) {
    const node = await openNode(disk);
    await node.driver.start();
    await until(node, () => node.listener.leads !== null);
    for (let index = 0; index < count; index++) {
      const name = `key-${count}-${index}`;
      node.driver.append(node.listener.leads!, [configRecord(name, 'value')]);
      await until(node, () => node.listener.committedState.has(name));
    }
    await node.driver.close();
  }
  return disk.contents();
}

const intact = await writeDirectory();

async function corrected(path: string, bytes: Uint8Array) {
  const disk = new SimulatedDisk({ files: { ...intact, [path]: bytes.slice() } });
  const logger = new MemoryLogger();
  await correctBitFlips({ disk, checksum, logger });
  return { files: disk.contents(), warnings: logger.lines.length };
}

for (const suffix of ['.log', '.checkpoint', 'quorum-state']) {
  test(`a flipped bit in any byte of ${suffix} is corrected`, async () => {
    const path = Object.keys(intact).find((each) => each.endsWith(suffix))!;
    const bytes = intact[path]!.slice();
    // Nothing reads the leader epochs of a snapshot's batches.
    const unused = suffix === '.checkpoint' ? splitBatches(bytes).map(({ byteOffset }) => byteOffset + 12) : [];
    for (const bit of eachFlip(bytes)) {
      if (!isInSlice(bit) || unused.some((at) => 8 * at <= bit && bit < 8 * (at + 4))) continue;
      assert.deepEqual(await corrected(path, bytes), { files: intact, warnings: 1 }, `bit ${bit}`);
    }
  });
}

test('a flipped bit in leader-epoch-checkpoint changes no batch', async () => {
  const path = '__cluster_metadata-0/leader-epoch-checkpoint';
  const bytes = intact[path]!.slice();
  for (const bit of eachFlip(bytes)) assert.equal((await corrected(path, bytes)).warnings, 0, `bit ${bit}`);
});

test('a torn write is left to recovery', async () => {
  const whole = intact[segment]!;
  for (let end = 0; end < whole.length; end++) {
    if (!isInSlice(end)) continue;
    assert.equal((await corrected(segment, whole.subarray(0, end))).warnings, 0);
    const torn = whole.slice().fill(0, end);
    const { files } = await corrected(segment, torn);
    assert.ok(files[segment]!.every((byte, at) => byte === torn[at] || byte === whole[at]));
  }
});

test('a batch that is too large to correct safely is reported, unless it may be a torn write', async () => {
  const withFlip = (count: number) =>
    testBatch({ count, valueBytes: 100_000 / count }).map((byte, at) => byte ^ Number(at === 5000));
  await assert.rejects(corrected(segment, withFlip(1000)), /0\.log is corrupt at byte 0, offset 0/);
  assert.equal((await corrected(segment, withFlip(1))).warnings, 0);
});

test('a flipped bit never changes an ID in meta.properties, but manual edits are accepted', () => {
  const bytes = intact['meta.properties']!.slice();
  const { clusterId, directoryId } = decodeMetaProperties(bytes);
  const outcome = (): string => {
    try {
      const found = decodeMetaProperties(bytes);
      return `cluster.id=${found.clusterId}, directory.id=${found.directoryId} `;
    } catch (error) {
      return String(error);
    }
  };
  for (const bit of eachFlip(bytes)) {
    if (isInSlice(bit))
      assert.ok(outcome().includes(`cluster.id=${clusterId}, directory.id=${directoryId} `), `bit ${bit}`);
  }
  const edited = Buffer.from(bytes).toString().replace(clusterId, 'another').replace('node.id=1', 'node.id=3');
  assert.deepEqual(decodeMetaProperties(Buffer.from(edited)), { clusterId: 'another', nodeId: 3, directoryId });
});

test('a one-bit edit of meta.properties is accepted only after the checksum line is removed', () => {
  const properties = { ...decodeMetaProperties(intact['meta.properties']!), clusterId: 'cluster-2' };
  const written = Buffer.from(encodeMetaProperties(properties, 0)).toString().replaceAll('\n', '\r\n');
  assert.deepEqual(decodeMetaProperties(Buffer.from(written)), properties);
  const edited = written.replace('cluster-2', 'cluster-3');
  assert.throws(() => decodeMetaProperties(Buffer.from(edited)), /remove its #checksum line/);
  assert.equal(decodeMetaProperties(Buffer.from(edited.replace(/#checksum.*/, ''))).clusterId, 'cluster-3');
});

test('a snapshot that cannot be opened or read is reported, and the log is still corrected', async () => {
  const snapshot = Object.keys(intact).find((each) => each.endsWith('0.checkpoint'))!;
  const flipped = intact[segment]!.map((byte, at) => byte ^ Number(at === 70));
  for (const [failing, code] of [
    ['bootstrap.checkpoint', 'EACCES'],
    [snapshot, 'EIO'],
  ] as const) {
    const disk = new SimulatedDisk({
      files: { ...intact, [failing]: intact[snapshot]!, [segment]: flipped.slice() },
      fault: ({ kind, path }) => (kind === 'read' && path === failing ? { code } : null),
    });
    const logger = new MemoryLogger();
    await correctBitFlips({ disk, checksum, logger });
    assert.match(JSON.stringify(logger.lines), new RegExp(code));
    assert.deepEqual(disk.contents()[segment], intact[segment]);
  }
});
