/** Clients under the consumer protocol (KIP-848): librdkafka, Java's consumer and @platformatic/kafka, on one node. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, type TestContext, test } from 'node:test';
import { Consumer as PlatformaticConsumer, stringDeserializers } from '@platformatic/kafka';
import { run as configure } from '#cli/kafka/kafka-configs.ts';
import { run } from '#cli/millrace/main.ts';
import { type Client, connect } from '#client/client.ts';
import { describeGroup } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { apacheKafkaClasspath, javaFlags, requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { javaProgram } from '../support/apache/java-program.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { requireConfluentKafka } from '../support/clients/confluent-kafka.ts';
import { ConsumerMember } from '../support/clients/consumer-members.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { until } from '../support/nodes/until.ts';

const support = join(import.meta.dirname, '../support');
const properties = {
  'num.partitions': '4',
  'offsets.topic.replication.factor': '1',
  'group.consumer.min.heartbeat.interval.ms': '200',
  'group.consumer.heartbeat.interval.ms': '200',
  'group.consumer.assignment.interval.ms': '0',
};

let node: Millrace;
let client: Client;
before(async () => {
  node = await startMillrace({ properties });
  client = await connect({ bootstrap: node.bootstrap });
});
after(async () => {
  await client.close();
  await node.stop();
});

async function produce(topic: string, prefix: string, count = 40): Promise<void> {
  const producer = client.producer();
  const records = Array.from({ length: count }, (_, index) => ({
    topic,
    partition: index % 4,
    value: `${prefix}${index}`,
  }));
  await Promise.all(records.map((record) => producer.send(record)));
  await producer.close();
}

/** Collects the output lines of a consumer process that runs until it is stopped. */
function linesOf(t: TestContext, command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const child = spawn(command, args, { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });
  killOnExit(child);
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
  const leave = (): void => void child.kill('SIGINT');
  t.after(() => child.kill('SIGKILL'));
  return { lines, leave };
}

const partitionsOf = async (group: string): Promise<number[]> => {
  const { members } = await describeGroup(client, group);
  return members.map(({ assignment }) => assignment.length).sort();
};

test('librdkafka: members share the partitions, and regular expressions are resolved by the broker', async (t) => {
  const env = requireConfluentKafka(t);
  if (env === null) return;
  const consume = (group: string, topic: string) =>
    linesOf(t, 'python3', [join(support, 'clients/python/consume.py'), node.bootstrap, group, topic], env);
  await client.admin.createTopic({ name: 'rd-one', partitions: 4 });
  await produce('rd-one', 'a');
  const one = consume('rd', 'rd-one');
  await until(() => one.lines.length === 40, 'the first has read all');
  const two = consume('rd', '^rd-.*');
  await until(async () => (await partitionsOf('rd')).join() === '2,2', 'they share');
  await produce('rd-one', 'b');
  await until(() => one.lines.length + two.lines.length === 80, 'both have read');
  one.leave();
  await until(async () => (await partitionsOf('rd')).join() === '4', 'the other has all');
});

test("Java's consumer: a pattern subscription picks up new topics, and an invalid pattern fails", async (t) => {
  if (!requireApacheKafka(t)) return;
  const program = javaProgram(join(support, 'apache/java/PatternConsumer.java'), apacheKafkaClasspath()!);
  await client.admin.createTopic({ name: 'java-one', partitions: 4 });
  await client.admin.createTopic({ name: 'other-java-one', partitions: 4 });
  await produce('java-one', 'a');
  await produce('other-java-one', 'x');
  const { lines } = linesOf(t, 'java', [...javaFlags(), ...program, node.bootstrap, 'java', 'java-(', 'java-.*']);
  await until(() => lines.length === 41, 'it has read what matches');
  await client.admin.createTopic({ name: 'java-two', partitions: 4 });
  await produce('java-two', 'b');
  await until(() => lines.length === 81, 'it has read the new topic, too');
  const [error, ...records] = lines;
  assert.match(error!, /^InvalidRegularExpression: .*`java-\(` is not a valid regular expression: missing closing \)/);
  assert.ok(records.every((line) => line.startsWith('java-')));
});

test('@platformatic/kafka: every record is consumed while members join and leave', async () => {
  await client.admin.createTopic({ name: 'plt', partitions: 4 });
  await produce('plt', 'a');
  const got = new Set<string>();
  const consumers: PlatformaticConsumer<string, string, string, string>[] = [];
  const enter = async (): Promise<void> => {
    const consumer = new PlatformaticConsumer({
      clientId: 'test',
      groupId: 'plt',
      groupProtocol: 'consumer',
      bootstrapBrokers: [node.bootstrap],
      deserializers: stringDeserializers,
    });
    consumers.push(consumer);
    const stream = await consumer.consume({ topics: ['plt'], mode: 'committed', fallbackMode: 'earliest' });
    stream.on('data', ({ value }: { value: string }) => got.add(value));
  };
  try {
    await enter();
    await until(() => got.size === 40, 'the first has read');
    await enter();
    await until(async () => (await partitionsOf('plt')).join() === '2,2', 'they share');
    await produce('plt', 'b');
    await until(() => got.size === 80, 'both read on');
    await consumers.shift()!.close(true);
    await until(async () => (await partitionsOf('plt')).join() === '4', 'the other has all');
    await produce('plt', 'c');
    await until(() => got.size === 120, 'it reads on');
    const { stdout } = await runOurs(run, ['group', 'rebalances', 'plt', '--server', node.bootstrap]);
    assert.match(stdout, / consumer +\d+ +test-\S+ +- +- +test-\S+ joins$/m);
    assert.match(stdout, / consumer +\d+ +- +test-\S+ +- +test-\S+ left$/m);
  } finally {
    for (const consumer of consumers) await consumer.close(true);
  }
});

test('a group-level config takes effect immediately', async (t) => {
  await client.admin.createTopic({ name: 'configured', partitions: 1 });
  const member = await ConsumerMember.join(client, { group: 'configured', memberId: 'm', topics: ['configured'] });
  t.after(() => member.stop());
  assert.equal(member.intervalMs, 200);
  const alter = async (...change: string[]): Promise<void> => {
    const target = ['--bootstrap-server', node.bootstrap, '--entity-type', 'groups', '--entity-name', 'configured'];
    const { code, stderr } = await runOurs(configure, [...target, '--alter', ...change]);
    assert.equal(code, 0, stderr);
  };
  const isTold = (ms: number) => async (): Promise<boolean> => {
    await member.beat();
    return member.intervalMs === ms;
  };
  await alter('--add-config', 'consumer.heartbeat.interval.ms=700');
  await until(isTold(700), 'the interval of the group');
  await alter('--delete-config', 'consumer.heartbeat.interval.ms');
  await until(isTold(200), 'the interval of the broker');
});

test('a regular expression does not match topics that the client may not see', async (t) => {
  const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
  const access = { 'authorizer.class.name': authorizer, 'allow.everyone.if.no.acl.found': 'true' };
  const guarded = await startMillrace({ properties: { ...properties, ...access } }, t);
  await using own = await connect({ bootstrap: guarded.bootstrap });
  for (const name of ['seen-topic', 'secret-topic']) await own.admin.createTopic({ name, partitions: 2 });
  const rule = {
    resourceType: aclResource.Topic,
    resourceName: 'secret',
    resourcePatternType: aclPattern.prefixed,
    principal: 'User:ANONYMOUS',
    host: '*',
    operation: aclOperation.Describe,
    permissionType: aclPermission.deny,
  };
  const { results } = await own.call(apiKey.CreateAcls, { creations: [rule] });
  assert.equal(results[0]!.errorCode, 0);
  const member = await ConsumerMember.join(own, { group: 'g', memberId: 'm', topics: [], pattern: '.*-topic' });
  t.after(() => member.stop());
  await until(async () => {
    await member.acknowledge();
    return member.partitionCount > 0;
  }, 'it has partitions');
  const { members } = await describeGroup(own, 'g');
  assert.deepEqual(
    members[0]!.assignment.map(({ topic }) => topic),
    ['seen-topic', 'seen-topic'],
  );
});
