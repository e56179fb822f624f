/** A broker returns after the others have compacted away the tombstones of a topic and of a consumer group. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const properties = {
  'millrace.shards.min': '2',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '2',
  'log.roll.ms': '50',
  'log.cleaner.backoff.ms': '100',
  'log.cleaner.delete.retention.ms': '100',
  'log.cleaner.min.cleanable.ratio': '0',
  'log.segment.delete.delay.ms': '0',
};
const logs = ['table-0', '__consumer_offsets-0'];
const compare = 'scrub run --compare-replicas';

async function commit(client: Client, groupId: string): Promise<void> {
  const [{ topicId }] = (await client.call(apiKey.Metadata, { topics: [{ name: 'table' }] })).topics;
  const topics = [{ name: 'table', topicId, partitions: [{ partitionIndex: 0, committedOffset: 1n }] }];
  const request = { groupId, generationIdOrMemberEpoch: -1, topics };
  await until(async () => {
    const response = await client.call(apiKey.OffsetCommit, request, { coordinatorOf: { group: groupId } });
    return response.topics[0].partitions[0].errorCode === 0;
  }, `${groupId} commits`);
}

/** The segment files of the data directory that contain the text, or have vanished since they were listed. */
function filesWith(directory: string, text: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => /\.log/.test(name));
  return names.filter((name) => {
    try {
      return readFileSync(join(directory, name)).includes(text);
    } catch (error) {
      // Its records may have moved to a file that was not listed.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true;
      throw error;
    }
  });
}

/** Leaves node 2 stopped, with a key and a group that node 1 has forgotten. */
async function afterAbsence(t: TestContext) {
  const cluster = await TestCluster.start(
    [
      { id: 1, properties },
      { id: 2, roles: 'broker', properties },
    ],
    t,
  );
  const [first, second] = [cluster.node(1), cluster.node(2)];
  const bootstrap = `127.0.0.1:${cluster.portOf(1)}`;
  const millrace = new InProcessCli(bootstrap);
  await millrace.run('topic create table --partitions 1 --replicas 2 --config cleanup.policy=compact');
  await using client = await connect({ bootstrap });
  await using producer = client.producer();
  await producer.send({ topic: 'table', key: 'erased-key', value: 'personal data' });
  await commit(client, 'erased-group');
  await second.running.stop();
  await producer.send({ topic: 'table', key: 'erased-key', value: null });
  await millrace.run('group delete erased-group');
  await until(async () => {
    await producer.send({ topic: 'table', key: 'other', value: 'x' });
    await commit(client, 'other');
    return filesWith(first.directory, 'erased').length === 0;
  }, 'the tombstones are purged');
  const inSync = () =>
    until(async () => {
      const metadata = await connect({ bootstrap });
      const { topics } = await metadata.call(apiKey.Metadata, { topics: null }).finally(() => metadata.close());
      return topics.every(({ partitions }) => partitions.every(({ isrNodes }) => isrNodes.length === 2));
    }, 'both replicas are in sync');
  return { first, second, millrace, inSync };
}

test('a returning broker keeps neither a deleted key nor a deleted group, and a restart copies nothing', async (t) => {
  const { second, millrace, inSync } = await afterAbsence(t);
  assert.equal(filesWith(second.directory, 'erased').length, 2);
  await second.start();
  await inSync();
  await until(
    () => second.output().match(/old copy of a replica was deleted/g)?.length === 2,
    'old copies are deleted',
  );
  await until(() => filesWith(second.directory, 'erased').length === 0, 'no file has the key or the group');
  assert.match(await millrace.run(compare), /2 of 2 .* no fork\./);
  await second.running.stop();
  await second.start();
  await inSync();
  assert.doesNotMatch(second.running.output(), /replicated again|stray/);
});

test('the comparison finds replicas that disagree after an older release has compacted, and its advice repairs them', async (t) => {
  const { first, second, millrace, inSync } = await afterAbsence(t);
  await first.running.stop();
  for (const log of logs) rmSync(join(first.directory, log, 'compaction-checkpoint'));
  await first.start();
  await second.start();
  await inSync();
  const found = await millrace.run(compare, 1);
  for (const log of logs) assert.match(found, new RegExp(`${log} on broker 2 has values for 1 key`));
  assert.match(found, /2 partitions whose replicas disagree.*move\sthe partition's directory/s);
  assert.match(await millrace.run(`${compare} --format json`, 1), /"state": "inconsistent"/);
  await second.running.stop();
  const outside = tempDirFor(t);
  for (const log of logs) renameSync(join(second.directory, log), join(outside, log));
  await second.start();
  await inSync();
  assert.match(await millrace.run(compare), /2 of 2 .* no fork\./);
});
