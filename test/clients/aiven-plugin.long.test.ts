// Aiven's plugin is not on Maven Central. MILLRACE_AIVEN_CLASSPATH names its jars and those of Kafka that it needs.
import { test } from 'node:test';
import { compareBothWays, type Keys } from '../support/apache/storage-manager.ts';
import { startS3Server } from '../support/nodes/s3-server.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { aivenDirectoryKeys, aivenVariants } from '../support/samples/aiven-keys.ts';
import { bareSegment, type Sample, sampleSegment } from '../support/samples/tiered-segments.ts';

const classpath = process.env.MILLRACE_AIVEN_CLASSPATH ?? '';
const skip = classpath === '' && 'MILLRACE_AIVEN_CLASSPATH is not set';

test("Aiven's plugin and Millrace read and delete each other's segments in a directory", { skip }, async (t) => {
  const samples = [bareSegment('a', 70), bareSegment('b', 1000), sampleSegment('c', 3000), sampleSegment('d', 54_321)];
  const cases = Object.values(aivenVariants).flatMap((keys) =>
    samples.map((sample): [Keys, Sample] => [{ ...aivenDirectoryKeys(tempDirFor(t)), ...keys }, sample]),
  );
  await compareBothWays(classpath, cases);
});

test("Aiven's plugin and Millrace read and delete each other's segments in S3", { skip }, async (t) => {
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
  await compareBothWays(classpath, cases);
});
