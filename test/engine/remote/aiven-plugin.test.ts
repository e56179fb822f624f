// Aiven's plugin is not on Maven Central. Set MILLRACE_AIVEN_CLASSPATH to its jars and their Kafka dependencies, or the
// comparisons are skipped. test/golden/aiven.test.ts always checks objects that the plugin wrote.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { compareBothWays, type Keys } from '../../support/apache/storage-manager.ts';
import { startS3Server } from '../../support/nodes/s3-server.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { aivenDirectoryKeys, aivenVariants } from '../../support/samples/aiven-keys.ts';
import { assertStored, bareSegment, type Sample, sampleSegment } from '../../support/samples/tiered-segments.ts';
import { keysIn } from '../../support/worlds/store-contract.ts';

const classpath = process.env.MILLRACE_AIVEN_CLASSPATH ?? '';
const skip = classpath === '' && 'MILLRACE_AIVEN_CLASSPATH is not set';

async function check(t: TestContext, cases: readonly [Keys, Sample][]): Promise<void> {
  await t.test('Millrace reads and deletes its own segments', () => roundTrip(cases));
  await t.test("Aiven's plugin and Millrace read and delete each other's segments", { skip }, () =>
    compareBothWays(classpath, cases),
  );
}

async function roundTrip(cases: readonly [Keys, Sample][]): Promise<void> {
  for (const [keys, { segment, content }] of cases) {
    const [writer, reader] = await Promise.all([1, 2].map(() => openSegmentStore(new Map(Object.entries(keys)), {})));
    const stored = { ...segment, customMetadata: await writer.copy(segment, content) };
    await assertStored(reader, { content, segment: stored });
    await reader.delete(stored);
    assert.deepEqual(await keysIn(reader.objects), []);
  }
}

test("Aiven's layout round-trips in a directory", async (t) => {
  const samples = [bareSegment('a', 70), bareSegment('b', 1000), sampleSegment('c', 3000), sampleSegment('d', 54_321)];
  const cases = Object.values(aivenVariants).flatMap((keys) =>
    samples.map((sample): [Keys, Sample] => [{ ...aivenDirectoryKeys(tempDirFor(t)), ...keys }, sample]),
  );
  await check(t, cases);
});

test("Aiven's layout round-trips in S3", async (t) => {
  const server = await startS3Server(t);
  if (server === null) return;
  t.after(() => server.stop());
  const own = {
    'rsm.config.chunk.size': `${4 << 20}`,
    'rsm.config.storage.s3.multipart.upload.part.size': `${5 << 20}`,
    'rsm.config.storage.s3.path.style.access.enabled': 'true',
    'rsm.config.storage.s3.legacy.md5.plugin.enabled': 'true',
  };
  const sample = sampleSegment('a', 22_000_000);
  const cases: [Keys, Sample][] = [];
  for (const keys of Object.values(aivenVariants)) {
    cases.push([{ ...server.brokerProperties(await server.newBucket()), ...keys, ...own }, sample]);
  }
  await check(t, cases);
});
