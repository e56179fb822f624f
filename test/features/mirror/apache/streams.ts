/**
 * Migrates a Kafka Streams application from Apache Kafka to Millrace. It uses exactly_once_v2, a repartition topic and
 * a changelog.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import { StartedProgram } from '../../../packaging/shipped/started-program.ts';
import { javaFlags } from '../../../support/apache/apache-kafka.ts';
import { requireStreams } from '../../../support/apache/framework-jars.ts';
import { javaProgram } from '../../../support/apache/java-program.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import type { Migration } from './sources.ts';

const words = ['one', 'two', 'three'];

/** With caching off, the output contains every intermediate count, which exposes lost or duplicated records. */
function followCounts(client: Client, topic: string) {
  const reader = client.reader({ topics: [topic], from: 'earliest', isolation: 'read_committed' });
  const counts = new Map(words.map((word) => [word, 0]));
  return {
    [Symbol.asyncDispose]: () => reader.close(),
    async min(): Promise<number> {
      for (const { key, value } of await reader.read({ maxWaitMs: 20, maxRecords: 100_000 })) {
        const word = Buffer.from(key!).toString();
        counts.set(word, counts.get(word)! + 1);
        assert.equal(Number(Buffer.from(value!).readBigInt64BE()), counts.get(word), `the next count of "${word}"`);
      }
      return Math.min(...counts.values());
    },
    all: () => [...counts.values()],
  };
}

export interface StreamsCase {
  readonly protocol: 'classic' | 'streams';
  /** If false, the application restores its store from the mirrored changelog. */
  readonly keepsState: boolean;
}

export async function movesStreams(t: TestContext, migration: Migration, { protocol, keepsState }: StreamsCase) {
  const classpath = requireStreams(t);
  if (classpath === null) return;
  const { source, local, cluster, from } = migration;
  const id = `app-${protocol}`;
  const [input, output] = [`${id}.lines`, `${id}.counts`];
  for (const topic of [input, output]) await migration.createTopic(topic, {}, 2);
  const program = javaProgram(join(import.meta.dirname, '../../../support/apache/java/WordCount.java'), classpath);
  const settings = [`application.id=${id}`, `group.protocol=${protocol}`, 'statestore.cache.max.bytes=0'];
  const start = (bootstrap: string, state: string) =>
    new StartedProgram(t, 'java', [...javaFlags(), ...program, bootstrap, state, input, output, ...settings], {});
  const state = tempDirFor(t);
  const before = start(from.bootstrap, state);
  await migration.mirror(id, `--topics ${id}.*`);
  let lineCount = 0;
  const write = async (client: Client): Promise<void> => {
    await using producer = client.producer();
    const send = () => producer.send({ topic: input, partition: lineCount++ % 2, value: words.join(' ') });
    await Promise.all(Array.from({ length: 10 }, send));
    await sleep(100);
  };
  await using counts = followCounts(local, output);
  await before.until(() => write(source).then(async () => (await counts.min()) >= 100), 'counts are mirrored');

  // Keep producing while the application stops, so that some input is left to process on Millrace.
  const stoppedMs = performance.now();
  await Promise.all([before.stop(), write(source)]);
  await write(source);
  const promotingMs = performance.now();
  assert.match(await migration.promote(id), /Made 4 topics writable/);
  const promotedMs = performance.now();
  const after = start(cluster.address, keepsState ? state : tempDirFor(t));
  await write(local);
  await after.until(async () => (await counts.min()) >= lineCount, 'all lines are counted');
  const seconds = (fromMs: number, toMs: number): string => `${((toMs - fromMs) / 1000).toFixed(1)} s`;
  t.diagnostic(
    `${from.release}, ${protocol}: the pause was ${seconds(stoppedMs, performance.now())}, of which the promotion took ${seconds(promotingMs, promotedMs)}`,
  );
  await after.stop();
  await counts.min();
  assert.deepEqual(counts.all(), Array(words.length).fill(lineCount));
}
