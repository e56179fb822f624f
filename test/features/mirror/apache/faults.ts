/** A mirror of Apache Kafka while brokers are killed, records are lost and topics are recreated. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { untilFailed } from '../../../support/clients/mirrored-logs.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import { type Migration, valuesIn } from './sources.ts';

async function recreate(migration: Migration, topic: string): Promise<void> {
  await until(async () => (await migration.source.admin.findTopic(topic)) === null);
  // With ZooKeeper, the name stays taken until all replicas are deleted.
  await until(() =>
    migration.createTopic(topic).then(
      () => true,
      (error) => {
        if (error instanceof KafkaError && error.code === errorCode.TOPIC_ALREADY_EXISTS) return false;
        throw error;
      },
    ),
  );
}

export async function keepsRecreatedTopic(migration: Migration): Promise<void> {
  const { source, local, millrace } = migration;
  await migration.createTopic('again');
  await migration.write('again', ['a', 'b']);
  await migration.mirror('again');
  await migration.mirrored('again');
  await source.admin.deleteTopic('again');
  await untilFailed(local, 'again', 'again', 'deleted');
  await recreate(migration, 'again');
  await migration.write('again', ['c']);
  await untilFailed(local, 'again', 'again', 'recreated');
  assert.deepEqual(await valuesIn(local, 'again'), ['a', 'b']);
  await millrace.run('mirror recover again --yes');
  await migration.mirrored('again');

  // The new log is longer and has the same leader epoch, so without topic IDs only its records differ.
  await millrace.run('mirror pause again');
  await source.admin.deleteTopic('again');
  await recreate(migration, 'again');
  for (const value of ['d', 'e', 'f']) await migration.write('again', [value]);
  await millrace.run('mirror resume again');
  await untilFailed(local, 'again', 'again', 'recreated');
  assert.deepEqual(await valuesIn(local, 'again'), ['c']);
  assert.match(await millrace.run('mirror promote again --quiet-period 0s --timeout 1s', 1), /not promoted/);
  await millrace.run('mirror recover again --yes');
  await migration.mirrored('again');
  await migration.promote('again');
}

export async function survivesKills(migration: Migration): Promise<void> {
  const { source, cluster, from } = migration;
  await migration.createTopic('busy', { 'min.insync.replicas': '1' }, 4);
  await migration.mirror('busy');
  await using producer = source.producer({ deliveryTimeoutMs: 600_000 });
  let [isWriting, count] = [true, 0];
  const writing = (async () => {
    for (; isWriting; await sleep(20))
      await Promise.all(
        [0, 1, 2, 3].map((partition) => producer.send({ topic: 'busy', partition, value: `${count++}` })),
      );
  })();
  const isInSync = async () =>
    (await source.admin.topic('busy')).partitions.every((each) => each.inSyncReplicas.length === from.brokers.length);
  try {
    for (const broker of [cluster.nodes[0], from.brokers[0], cluster.nodes[1], from.brokers[1]]) {
      const goal = count + 40;
      await until(() => count >= goal);
      await broker.kill();
      await broker.start();
      await eventually(isInSync);
    }
  } finally {
    isWriting = false;
    await writing;
  }
  await migration.mirrored('busy');

  // Kafka 2.1 then briefly reports a high watermark of 0, which must not be mistaken for data loss.
  await Promise.all(from.brokers.map((broker) => broker.kill()));
  await Promise.all(from.brokers.map((broker) => broker.start()));
  await migration.write('busy', ['last']);
  await migration.mirrored('busy');
  await migration.promote('busy');
}

export async function keepsUncleanlyLostRecords(migration: Migration): Promise<void> {
  const { source, local, millrace, from } = migration;
  await migration.createTopic('lossy', { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' });
  await migration.write('lossy', ['both']);
  await migration.mirror('lossy');
  const { leader: leaderId } = (await source.admin.topic('lossy')).partitions[0];
  const [leader, follower] = from.brokers[0].id === leaderId ? from.brokers : from.brokers.toReversed();
  await follower.kill();
  await migration.write('lossy', ['lost']);
  await migration.mirrored('lossy');
  // By the time the mirror resumes, the source log has grown past the mirrored log.
  await millrace.run('mirror pause lossy');
  await leader.kill();
  await follower.start();
  await eventually(async () => (await source.admin.topic('lossy')).partitions[0].leader === follower.id);
  for (const value of ['other', 'more']) await migration.write('lossy', [value]);
  await millrace.run('mirror resume lossy');
  const failure = await untilFailed(local, 'lossy', 'lossy', 'diverged');
  assert.deepEqual([failure.endOffset, failure.recoveryOffset], [2, 1]);
  assert.deepEqual(await valuesIn(local, 'lossy'), ['both', 'lost']);
  await millrace.run('mirror recover lossy --yes');
  await migration.mirrored('lossy');
}
