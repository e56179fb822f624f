/** Apache Kafka refuses a directory with a journal, and opens it again after a clean shutdown (docs/decisions/0068). */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { takeImage } from '../crash/operators/images.ts';
import { requireApacheKafka, runTool } from '../support/apache/apache-kafka.ts';
import { createTopic, NodeClient } from '../support/clients/calls.ts';
import { NumberedTopic } from '../support/clients/numbered-topic.ts';
import { ClusterNode, clusterId, freeNodePorts, type NodeOptions, type Place } from '../support/nodes/cluster.ts';
import { durable, isWithoutJournal, journalsIn, losePower, metaPropertiesOf } from '../support/nodes/journals.ts';
import { readMetadataRecords } from '../support/nodes/metadata-records.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const storageScript = join(import.meta.dirname, '../../bin/kafka-storage.sh');
const launcher = join(import.meta.dirname, '../../bin/millrace.js');
const refusal = /^.*run millrace node replay-journals on it.*$/m;

/** Two log directories with one topic each, on which any broker can be started. The first has the metadata. */
class Site {
  readonly directories = [makeTempDir(), makeTempDir()];
  readonly topics = [new NumberedTopic('first', 1), new NumberedTopic('second', 1)];
  readonly bootstrap: string;
  private readonly t: TestContext;
  private readonly place: Place;

  constructor(t: TestContext, place: Place) {
    this.t = t;
    this.place = place;
    this.bootstrap = `127.0.0.1:${place.port}`;
  }

  node(options: NodeOptions = {}, absentVoters: readonly Place[] = []): ClusterNode {
    const properties = { 'log.dirs': this.directories.join(), 'millrace.journal.bytes': '262144' };
    const node = new ClusterNode(this.place, [this.place, ...absentVoters], { ...options, properties });
    this.t.after(() => node.end());
    return node;
  }

  async createTopics(): Promise<void> {
    for (const topic of this.topics) {
      await createTopic(this.place.port, topic.name);
      await topic.write(this.bootstrap, 20);
    }
    // Until then, Apache Kafka creates an empty log in place of one in an offline directory, whatever the cause.
    await until(async () => {
      const changes = (await readMetadataRecords(this.directories[0])).filter(
        ({ apiKey, message }) => apiKey === recordKey.partitionChange && Array.isArray(message.directories),
      );
      return changes.length >= this.topics.length;
    }, 'the controller knows both directories');
  }

  /** Writes to a directory's topic until it has a journal. The node is then killed, and the power fails. */
  async crash(node: ClusterNode, index: number): Promise<void> {
    const client = await NodeClient.connect(this.place.port, this.t);
    const places = await Promise.all(this.topics.map(({ name }) => client.placeOf(name, 0)));
    const topic = this.topics[places.findIndex(({ current }) => current === this.directories[index])];
    assert.equal(await client.configure(topic.name, durable), 0);
    await topic.writeUntilJournaled(this.bootstrap, [this.directories[index]]);
    await node.kill();
    losePower(this.directories[index]);
    assert.match(metaPropertiesOf(this.directories[index]), refusal);
    assert.ok(isWithoutJournal(this.directories[1 - index]));
    const { code, stderr } = await runCommand(storageScript, ['info', '-c', node.file]);
    assert.deepEqual([code, stderr.match(/^.*(?= has a journal\.)/gm)], [0, [this.directories[index]]]);
  }

  /** Asserts that `attempt` prints the refusal, and changes no file of the directory but its lock. */
  async assertRefused(t: TestContext, index: number, attempt: () => Promise<string>): Promise<void> {
    const files = () => [...takeImage(this.directories[index])].filter(([path]) => !path.endsWith('.lock'));
    const before = files();
    const output = await attempt();
    assert.match(output, refusal);
    t.diagnostic(refusal.exec(output)![0].slice(0, 400));
    assert.deepEqual(files(), before);
  }

  async assertComplete(): Promise<void> {
    for (const topic of this.topics) await topic.assertComplete(this.bootstrap);
  }
}

async function failedStart(node: ClusterNode): Promise<string> {
  const error = await node.start().then(
    () => assert.fail('the node has started'),
    (cause: Error) => cause,
  );
  assert.match(error.message, /ended with status [1-9]/);
  return error.message;
}

async function formatWithApache({ file }: ClusterNode): Promise<string> {
  const flags = ['format', '--ignore-formatted', '-t', clusterId, '-c', file];
  const { stdout, stderr } = await runTool('kafka.tools.StorageTool', flags);
  return stdout + stderr;
}

/** Apache Kafka goes on without a log directory whose meta.properties it cannot read, unless it has the metadata. */
async function startWithoutSecond(t: TestContext, node: ClusterNode): Promise<string> {
  await node.start();
  const client = await NodeClient.connect(node.place.port, t);
  assert.deepEqual((await client.logDirs()).map(({ errorCode }) => errorCode !== 0).sort(), [false, true]);
  const output = node.output();
  await node.stop();
  return output;
}

test('a journal keeps Apache Kafka out until a clean shutdown removes it', async (t) => {
  if (!requireApacheKafka(t)) return;
  const [place, ...absent] = await freeNodePorts(3);
  const site = new Site(t, place);
  const [ours, apache] = [site.node(), site.node({ of: 'apache' })];
  const assertAllRefuse = async (index: number, startApache: () => Promise<string>) => {
    const attempts = {
      'Apache Kafka': startApache,
      'its format --ignore-formatted': () => formatWithApache(apache),
    };
    for (const [name, attempt] of Object.entries(attempts))
      await t.test(`${name} refuses log directory ${index + 1}`, (t) => site.assertRefused(t, index, attempt));
  };
  await ours.start();
  await site.createTopics();
  await t.test('a node without a durable topic has no journal', () =>
    assert.ok(site.directories.every(isWithoutJournal)),
  );

  await site.crash(ours, 1);
  await assertAllRefuse(1, () => startWithoutSecond(t, apache));
  await ours.start();
  await site.assertComplete();

  await site.crash(ours, 0);
  await assertAllRefuse(0, () => failedStart(apache));

  await t.test('a start without a quorum replays and removes the journal', async () => {
    const lonely = site.node({}, absent).begin();
    await until(() => site.directories.every(isWithoutJournal), 'the journal is removed');
    assert.doesNotMatch(lonely.output(), /"serving on /);
    await lonely.kill();
    await apache.start();
    await site.assertComplete();
    await apache.stop();
  });

  await t.test('the command that the refusal names lets Apache Kafka serve every record', async () => {
    await ours.start();
    await site.crash(ours, 0);
    const replayed = await runCommand(process.execPath, [launcher, 'node', 'replay-journals', ...site.directories]);
    assert.equal(replayed.code, 0, replayed.stderr);
    await apache.start();
    await site.assertComplete();
    await apache.stop();
  });

  await ours.start();
  await site.topics[0].writeUntilJournaled(site.bootstrap, site.directories);
  await ours.kill();
  losePower(site.directories.find((each) => journalsIn(each).length > 0)!);
  await ours.start();
  for (const topic of site.topics) await topic.writeUntilJournaled(site.bootstrap, site.directories);
  await ours.stop();
  assert.ok(site.directories.every(isWithoutJournal));
  await t.test('after one start and a clean shutdown, Apache Kafka has every record', async () => {
    await apache.start();
    await site.assertComplete();
    await apache.stop();
  });
});
