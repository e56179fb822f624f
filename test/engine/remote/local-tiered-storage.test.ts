import { test } from 'node:test';
import { requireJars } from '../../support/apache/maven-jars.ts';
import { compareBothWays, type Keys } from '../../support/apache/storage-manager.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { bareSegment, type Sample, sampleSegment } from '../../support/samples/tiered-segments.ts';

test("Apache's LocalTieredStorage and Millrace read and delete each other's segments", async (t) => {
  const jars = ['', ':test-fixtures'].map((kind) => `org.apache.kafka:kafka-storage:4.4.0${kind}`);
  const classpath = requireJars(t, 'kafka-storage-4.4.0', jars);
  if (classpath === null) return;
  const manager = 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage';
  const cases = [sampleSegment('a', 2_500_000), bareSegment('b', 70)].map((sample): [Keys, Sample] => [
    { 'remote.log.storage.manager.class.name': manager, 'rsm.config.dir': tempDirFor(t) },
    sample,
  ]);
  await compareBothWays(classpath, cases);
});
