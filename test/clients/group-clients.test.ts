/** Tests librdkafka, kafkajs and @platformatic/kafka consumer groups whose members join and leave. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { Consumer as PlatformaticConsumer, stringDeserializers } from '@platformatic/kafka';
import { type Consumer, Kafka, logLevel } from 'kafkajs';
import { kcatPath, requireKcat, runKcat } from '../support/clients/kcat.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';

const properties = {
  'num.partitions': '4',
  'offsets.topic.replication.factor': '1',
  'group.initial.rebalance.delay.ms': '100',
};

const values = (count: number, prefix: string): string[] => Array.from({ length: count }, (_, n) => `${prefix}${n}`);

function kafkaOf(node: Millrace): Kafka {
  return new Kafka({
    clientId: 'test',
    brokers: [node.bootstrap],
    connectionTimeout: waitTimeoutMs,
    retry: { retries: 100, maxRetryTime: 1000 },
    logLevel: logLevel.NOTHING,
  });
}

async function produce(t: TestContext, node: Millrace, topic: string, sent: readonly string[]): Promise<void> {
  const producer = kafkaOf(node).producer();
  await producer.connect();
  t.after(() => producer.disconnect());
  const messages = sent.map((value, index) => ({ value, partition: index % 4 }));
  await producer.send({ topic, messages });
}

test('kafkajs: every record is consumed while members join and leave', async (t) => {
  const node = await startMillrace({ properties }, t);
  const kafka = kafkaOf(node);
  const got = new Set<string>();
  const shares = new Map<string, number>();
  const join = async (name: string): Promise<Consumer> => {
    const consumer = kafka.consumer({ groupId: 'g', sessionTimeout: 60_000, heartbeatInterval: 200 });
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      shares.set(name, (payload.memberAssignment.all ?? []).length);
    });
    await consumer.connect();
    await consumer.subscribe({ topic: 'all', fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => {
        got.add(message.value!.toString());
      },
    });
    return consumer;
  };
  const first = values(200, 'a');
  await produce(t, node, 'all', first);
  const one = await join('one');
  t.after(() => one.disconnect());
  await until(() => got.size === first.length, 'one has read what was there');
  assert.equal(shares.get('one'), 4);
  const two = await join('two');
  t.after(() => two.disconnect());
  await until(() => shares.get('one') === 2 && shares.get('two') === 2, 'they share');
  await produce(t, node, 'all', values(200, 'b'));
  await until(() => got.size === 400, 'both have read');
  const admin = kafka.admin();
  await admin.connect();
  t.after(() => admin.disconnect());
  const { groups } = await admin.describeGroups(['g']);
  assert.deepEqual([groups[0]!.state, groups[0]!.members.length, groups[0]!.protocolType], ['Stable', 2, 'consumer']);
  await one.disconnect();
  await until(() => shares.get('two') === 4, 'two has all');
  await produce(t, node, 'all', values(200, 'c'));
  await until(() => got.size === 600, 'two has read all');
  await two.disconnect();
  await until(async () => (await admin.describeGroups(['g'])).groups[0]!.state === 'Empty', 'the group is empty');
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'g', topics: ['all'] });
  assert.equal(
    partitions.reduce((sum, { offset }) => sum + Number(offset), 0),
    600,
  );
  assert.deepEqual((await admin.listGroups()).groups, [{ groupId: 'g', protocolType: 'consumer' }]);
  await admin.resetOffsets({ groupId: 'g', topic: 'all', earliest: true });
  await admin.deleteGroups(['g']);
  assert.deepEqual((await admin.listGroups()).groups, []);
});

test('a member that dies without leaving is removed after its session timeout, and the others keep consuming', async (t) => {
  if (!requireKcat(t)) return;
  const node = await startMillrace({ properties }, t);
  await produce(t, node, 'all', values(100, 'a'));
  const dying = member(t, node, 'dies');
  await until(() => dying.lines.length >= 100, 'the first has read');
  const living = member(t, node, 'lives', ...longSession);
  await until(async () => (await stateOf(node, 'g')).members === 2, 'both are members');
  dying.kill();
  await until(async () => (await stateOf(node, 'g')).members === 1, 'one is left');
  await produce(t, node, 'all', values(100, 'b'));
  await until(() => values(100, 'b').every((value) => living.lines.includes(value)), 'the other reads all');
});

test('kcat joins a group, commits, and resumes at the committed offsets', async (t) => {
  if (!requireKcat(t)) return;
  const node = await startMillrace({ properties }, t);
  await produce(t, node, 'all', values(100, 'a'));
  const consume = async (): Promise<string[]> => {
    const args = ['-b', node.bootstrap, '-G', 'k', '-q', '-e', '-X', 'auto.offset.reset=earliest', 'all'];
    const { code, stdout, stderr } = await runKcat(args);
    assert.equal(code, 0, stderr);
    return stdout.split('\n').filter((line) => line !== '');
  };
  assert.deepEqual((await consume()).sort(), values(100, 'a').sort());
  await produce(t, node, 'all', values(50, 'b'));
  assert.deepEqual((await consume()).sort(), values(50, 'b').sort());
});

test('kcat supports static membership and cooperative rebalancing', async (t) => {
  if (!requireKcat(t)) return;
  const node = await startMillrace({ properties }, t);
  await produce(t, node, 'all', values(100, 'a'));
  const cooperative = [...longSession, '-X', 'partition.assignment.strategy=cooperative-sticky'];
  const one = member(t, node, 'one', ...cooperative, '-X', 'group.instance.id=one');
  await until(() => one.lines.length >= 100, 'the first has read');
  const two = member(t, node, 'two', ...cooperative, '-X', 'group.instance.id=two');
  await until(async () => (await stateOf(node, 'g')).members === 2, 'two members');
  const all = (): string[] => [...one.lines, ...two.lines].sort();
  const sent = values(100, 'a');
  // A cooperative rebalance takes two rounds, so keep producing until both members have records.
  for (let round = 0; two.lines.length === 0; round++) {
    const more = values(20, `b${round}-`);
    sent.push(...more);
    await produce(t, node, 'all', more);
    await until(() => all().length >= sent.length, 'they read what comes');
  }
  assert.deepEqual(all(), sent.sort());
  // A static member does not leave, and its successor with the same instance ID takes over immediately.
  two.kill();
  const again = member(t, node, 'again', ...cooperative, '-X', 'group.instance.id=two');
  await produce(t, node, 'all', values(100, 'c'));
  await until(() => again.lines.some((line) => line.startsWith('c')), 'it reads on');
  assert.equal((await stateOf(node, 'g')).members, 2);
});

test('@platformatic/kafka: every record is consumed while members join and leave', async (t) => {
  const node = await startMillrace({ properties }, t);
  await produce(t, node, 'all', values(200, 'a'));
  const got = new Set<string>();
  const consumers: PlatformaticConsumer<string, string, string, string>[] = [];
  const join = async (): Promise<void> => {
    const consumer = new PlatformaticConsumer({
      clientId: 'test',
      groupId: 'p',
      bootstrapBrokers: [node.bootstrap],
      deserializers: stringDeserializers,
      sessionTimeout: 60_000,
      connectTimeout: waitTimeoutMs,
      heartbeatInterval: 300,
    });
    consumers.push(consumer);
    const stream = await consumer.consume({
      topics: ['all'],
      mode: 'committed',
      fallbackMode: 'earliest',
      autocommit: true,
    });
    stream.on('data', ({ value }: { value: string }) => got.add(value));
  };
  try {
    await join();
    await until(() => got.size === 200, 'the first has read');
    await join();
    await until(async () => (await stateOf(node, 'p')).members === 2, 'two members');
    await produce(t, node, 'all', values(200, 'b'));
    await until(() => got.size === 400, 'they read on');
    await consumers.shift()!.close(true);
    await until(async () => (await stateOf(node, 'p')).members === 1, 'one has left');
    await produce(t, node, 'all', values(200, 'c'));
    await until(() => got.size === 600, 'the other has all partitions');
  } finally {
    // Close the consumers before the node stops, because they commit on close.
    for (const consumer of consumers) await consumer.close(true);
  }
});

/** For members that must not time out, however slow the machine is. */
const longSession = ['-X', 'session.timeout.ms=60000'];

interface Member {
  readonly lines: string[];
  kill(): void;
}

/** Runs kcat as a member of group g until it is killed. */
function member(t: TestContext, node: Millrace, name: string, ...args: string[]): Member {
  const times = ['session.timeout.ms=10000', 'heartbeat.interval.ms=500', 'auto.commit.interval.ms=100'];
  const settings = ['auto.offset.reset=earliest', ...times];
  const options = [`client.id=${name}`, ...settings].flatMap((setting) => ['-X', setting]);
  const child = spawn(kcatPath()!, ['-b', node.bootstrap, '-G', 'g', '-q', '-u', ...options, ...args, 'all'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  killOnExit(child);
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
  const kill = (): void => {
    child.kill('SIGKILL');
  };
  t.after(kill);
  return { lines, kill };
}

async function stateOf(node: Millrace, groupId: string): Promise<{ state: string; members: number }> {
  const admin = kafkaOf(node).admin();
  await admin.connect();
  const { groups } = await admin.describeGroups([groupId]);
  await admin.disconnect();
  return { state: groups[0]!.state, members: groups[0]!.members.length };
}
