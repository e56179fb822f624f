/** Apache Kafka's reassignment tool with its throttle (KIP-73), on three Millrace nodes with data. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { compareCommands, type Line } from '../../support/apache/same-command.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { type ClusterNode, startQuorum } from '../../support/nodes/cluster.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
const home = makeTempDir('millrace-throttle-');
const cleanUp: (() => Promise<void>)[] = [];
let nodes: ClusterNode[] = [];
const bootstrap = (): string[] => ['--bootstrap-server', nodes.map(({ place }) => `127.0.0.1:${place.port}`).join(',')];
const recordBytes = 1000;
const records = 4000;
/** Low enough that no throttled move can finish during the test. */
const bytesPerSecond = 1000;
const plenty = 50_000_000;

before(async () => {
  if (apacheKafkaClasspath() === null) return;
  // Fetch responses are small relative to the rate, and two shards share the quota.
  const properties = { 'num.io.threads': '2', 'replica.fetch.max.bytes': '32768', 'replica.fetch.backoff.ms': '100' };
  nodes = await startQuorum({ after: (run) => cleanUp.push(run) }, 3, properties);
  for (const topic of ['free', 'big']) {
    await tools.output(tool.topics, [...bootstrap(), '--create', '--topic', topic, '--replica-assignment', '1,1']);
    const producer = ['batch.size=16384', 'acks=all'].flatMap((one) => ['--command-property', one]);
    const load = ['--num-records', String(records), '--record-size', String(recordBytes), '--throughput', '-1'];
    await tools.output(tool.producerPerfTest, [...bootstrap(), '--topic', topic, ...load, ...producer]);
  }
});

after(async () => {
  tools.close();
  for (const run of cleanUp) await run();
  removeTempDir(home);
});

function fileOf(name: string, content: unknown): string {
  const file = join(home, `${name}.json`);
  writeFileSync(file, JSON.stringify(content));
  return file;
}

function planOf(topic: string, replicas: readonly (readonly number[])[]): string[] {
  const partitions = replicas.map((list, partition) => ({ topic, partition, replicas: list }));
  return [...bootstrap(), '--reassignment-json-file', fileOf(topic, { version: 1, partitions })];
}

/** The replicas of the two partitions, from a Metadata response. */
async function replicasOf(topic: string): Promise<string> {
  const client = await TestConnection.connect(nodes[0]!.place.port);
  try {
    const { topics } = (await client.call(apiKey.Metadata, 12, { topics: [{ name: topic }] })) as MetadataResponse;
    const partitions = [...topics[0]!.partitions].sort((a, b) => a.partitionIndex - b.partitionIndex);
    return partitions.map(({ replicaNodes }) => replicaNodes.join(',')).join(' ');
  } finally {
    client.close();
  }
}

/** Waits for this replica assignment, and returns the elapsed time. */
async function moved(topic: string, replicas: string): Promise<number> {
  const startMs = performance.now();
  await eventually(async () => ((await replicasOf(topic)) === replicas ? true : null), `${topic} on ${replicas}`);
  return performance.now() - startMs;
}

async function configsOf(type: 'topics' | 'brokers', name: string): Promise<string> {
  await informed(nodes.map(({ place }) => place.port));
  return await tools.output(tool.configs, [...bootstrap(), '--describe', '--entity-type', type, '--entity-name', name]);
}

test('a throttle slows a generated reassignment, and --verify removes the throttle afterwards', async (t) => {
  if (!requireApacheKafka(t)) return;
  const toMove = fileOf('topics', { version: 1, topics: [{ topic: 'big' }] });
  const wanted = ['--topics-to-move-json-file', toMove, '--broker-list', '2,3', '--generate'];
  const generated = await tools.output(tool.reassignPartitions, [...bootstrap(), ...wanted]);
  const [current, proposed] = [...generated.matchAll(/^\{.*\}$/gm)].map(([json]) => JSON.parse(json));
  const replicas = (plan: { partitions: { replicas: number[] }[] }): number[][] =>
    plan.partitions.map((p) => p.replicas);
  assert.deepEqual(replicas(current), [[1], [1]]);
  assert.deepEqual(replicas(proposed).flat().sort(), [2, 3]);

  await tools.output(tool.reassignPartitions, [...planOf('free', replicas(proposed)), '--execute']);
  const target = replicas(proposed).join(' ');
  const freeMs = await moved('free', target);

  const plan = planOf('big', replicas(proposed));
  const throttle = (rate: number): string[] => ['--execute', '--throttle', String(rate)];
  await tools.output(tool.reassignPartitions, [...plan, ...throttle(bytesPerSecond)]);
  const startMs = performance.now();
  assert.match(await configsOf('topics', 'big'), /leader\.replication\.throttled\.replicas=0:1,1:1/);
  for (const broker of ['1', '2', '3']) {
    const shown = await configsOf('brokers', broker);
    assert.match(shown, new RegExp(`leader\\.replication\\.throttled\\.rate=${bytesPerSecond}`));
    assert.match(shown, new RegExp(`follower\\.replication\\.throttled\\.rate=${bytesPerSecond}`));
  }
  await sleep(Math.max(0, startMs + 2 * freeMs - performance.now()));
  const looked = await tools.output(tool.reassignPartitions, [...plan, '--verify']);
  for (const partition of [0, 1]) assert.match(looked, new RegExp(`big-${partition} is still in progress`));
  await tools.output(tool.reassignPartitions, [...plan, '--additional', ...throttle(plenty)]);
  await moved('big', target);

  const verified = await tools.output(tool.reassignPartitions, [...plan, '--verify']);
  assert.match(verified, /Clearing broker-level throttles on brokers 1,2,3/);
  assert.match(verified, /Clearing topic-level throttles on topic big/);
  assert.doesNotMatch(await configsOf('topics', 'big'), /throttled/);
  assert.doesNotMatch(await configsOf('brokers', '1'), /throttled/);
});

test('cancelling a throttled move restores the original replicas', async (t) => {
  if (!requireApacheKafka(t)) return;
  const before = await replicasOf('big');
  const plan = planOf('big', [[1], [1]]);
  await tools.output(tool.reassignPartitions, [...plan, '--execute', '--throttle', '1000']);
  assert.match(await tools.output(tool.reassignPartitions, [...bootstrap(), '--list']), /big-0: replicas: .*adding: 1/);
  const given = await tools.output(tool.reassignPartitions, [...plan, '--cancel', '--preserve-throttles']);
  assert.match(given, /Successfully cancelled partition reassignments for: big-0,big-1/);
  assert.equal(await replicasOf('big'), before);
  assert.match(await configsOf('topics', 'big'), /follower\.replication\.throttled\.replicas=0:1,1:1/);
  const verified = await tools.output(tool.reassignPartitions, [...plan, '--verify']);
  assert.match(verified, /Clearing topic-level throttles on topic big/);
  assert.doesNotMatch(await configsOf('topics', 'big'), /throttled/);
});

test("Millrace's commands print the same output for throttled moves and elections", async (t) => {
  if (!requireApacheKafka(t)) return;
  const compare = async (...lines: readonly Line[]): Promise<void> => {
    await informed(nodes.map(({ place }) => place.port));
    await compareCommands(tools, lines, {
      more: bootstrap(),
      replace: [
        [/TopicId: \S+/g, 'TopicId: …'],
        [/Configs: .*/g, (found) => [...found.slice(9)].sort().join('')],
        // Proposals are random.
        [/(?<=Proposed[\s\S]*"replicas":)\[[\d,]+\]/g, (found) => String(JSON.parse(found).length)],
      ],
    });
  };
  await compare('kafka-topics --create --topic same@ --replica-assignment 1,1');
  await informed(nodes.map(({ place }) => place.port));
  await using client = await connect({ bootstrap: bootstrap()[1]! });
  await using producer = client.producer();
  const sides = ['same-apache', 'same-native'];
  const value = Buffer.alloc(recordBytes);
  const load = Array.from({ length: 400 }, (_, at) => ({ topic: sides[at % 2]!, partition: (at >> 1) % 2, value }));
  await Promise.all(load.map((record) => producer.send(record)));
  for (const topic of sides) {
    planOf(topic, [[2, 3]]);
    fileOf(`${topic}-topics`, { topics: [{ topic }] });
    fileOf(`${topic}-unknown`, { partitions: [{ topic, partition: 0, replicas: [2, 9] }] });
    fileOf(`${topic}-missing`, { partitions: [{ topic, partition: 7, replicas: [2] }] });
  }
  const plan = `--reassignment-json-file ${home}/same@.json`;
  const topics = `--topics-to-move-json-file ${home}/same@-topics.json`;
  await compare(
    `kafka-reassign-partitions --generate ${topics} --broker-list 1,2,3`,
    `kafka-reassign-partitions --generate ${topics} --broker-list 9`,
    `kafka-reassign-partitions --execute --reassignment-json-file ${home}/same@-unknown.json --additional`,
    `kafka-reassign-partitions --execute --reassignment-json-file ${home}/same@-missing.json --additional`,
    `kafka-reassign-partitions --execute ${plan} --throttle 1 --additional`,
  );
  await compare(
    'kafka-reassign-partitions --list',
    `kafka-reassign-partitions --verify ${plan}`,
    `kafka-reassign-partitions --execute ${plan}`,
    'kafka-topics --describe --topic same@',
    'kafka-configs --describe --topic same@',
    `kafka-reassign-partitions --cancel ${plan} --preserve-throttles`,
  );
  await compare(
    'kafka-topics --describe --topic same@ --under-replicated-partitions',
    `kafka-reassign-partitions --verify ${plan}`,
    `kafka-reassign-partitions --cancel ${plan}`,
    'kafka-leader-election --election-type PREFERRED --topic same@ --partition 0',
    'kafka-leader-election --election-type PREFERRED --topic same@ --partition 7',
    'kafka-leader-election --election-type PREFERRED --topic same@',
    'kafka-leader-election --election-type LOUD --topic same@ --partition 0',
  );
  await compare(
    'kafka-configs --describe --topic same@',
    'kafka-configs --describe --entity-type brokers',
    'kafka-log-dirs --describe --broker-list 2 --topic-list no-such',
    'kafka-reassign-partitions --list --execute',
    'kafka-reassign-partitions --execute',
    `kafka-reassign-partitions --verify ${plan} --throttle 1`,
  );
});
