/**
 * Passes one data directory back and forth between Apache Kafka and Millrace, after clean shutdowns and kill -9. Tools
 * and clients must see the same state, and idempotent producer state must carry over.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { NodeClient, newProducerId } from '../../support/clients/calls.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { scrubBroker } from '../../support/nodes/scrub.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { manifestOf } from '../../support/samples/manifests.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';
import { dumpAll, type HandOverState, handOverState } from './hand-over-state.ts';

const tools = new ApacheTools();
after(() => tools.close());

const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
/** Frequent checkpoints let the log start offset survive a kill. */
const quick = { 'log.flush.start.offset.checkpoint.interval.ms': '200' };
const recordsPerBatch = 4;

interface Served {
  readonly port: number;
  readonly bootstrap: string;
}

/** An idempotent producer that outlives every node. */
class Producer {
  #producerId = -1n;
  #producerEpoch = -1;
  #nextSequence = 0;
  #lastBatch: Uint8Array = new Uint8Array(0);
  #lastOffset = -1n;

  async begin(port: number): Promise<void> {
    ({ producerId: this.#producerId, producerEpoch: this.#producerEpoch } = await newProducerId(port));
  }

  #batch(baseSequence: number): Uint8Array {
    const identity = { producerId: this.#producerId, producerEpoch: this.#producerEpoch, baseSequence };
    return testBatch({ ...identity, count: recordsPerBatch, valueBytes: 40_000, timestampMs: Date.now() });
  }

  async send(client: NodeClient, batches: number): Promise<void> {
    for (let count = 0; count < batches; count++) {
      this.#lastBatch = this.#batch(this.#nextSequence);
      const { errorCode: code, baseOffset } = await client.produce('idempotent', 0, this.#lastBatch);
      assert.equal(code, 0);
      this.#lastOffset = baseOffset;
      this.#nextSequence += recordsPerBatch;
    }
  }

  /** Checks that a retry of the last batch is deduplicated, and that a sequence gap is rejected. */
  async sendAgain(client: NodeClient): Promise<void> {
    const end = await client.offset('idempotent', 0, -1);
    const again = await client.produce('idempotent', 0, this.#lastBatch);
    assert.deepEqual([again.errorCode, again.baseOffset], [0, this.#lastOffset]);
    const gap = await client.produce('idempotent', 0, this.#batch(this.#nextSequence + 1));
    assert.equal(gap.errorCode, errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assert.equal(await client.offset('idempotent', 0, -1), end);
  }
}

class Scenario {
  readonly producer = new Producer();
  readonly #t: TestContext;
  #client!: NodeClient;

  constructor(t: TestContext) {
    this.#t = t;
  }

  async meet({ port }: Served): Promise<NodeClient> {
    this.#client = await NodeClient.connect(port, this.#t);
    return this.#client;
  }

  state({ bootstrap }: Served): Promise<HandOverState> {
    return handOverState(tools, bootstrap, this.#client);
  }

  /** The log start offset of the partition from which records are deleted. */
  startOfPlain(): Promise<number> {
    return this.#client.offset('plain', 1, -2);
  }

  async set(node: Served, entity: readonly string[], config: string): Promise<void> {
    const args = ['--bootstrap-server', node.bootstrap, '--alter', ...entity, '--add-config', config];
    await tools.output(tool.configs, args);
  }

  /** Sets up topics with and without configs, compressed and idempotent batches, deleted records and broker configs. */
  async begin(node: Served): Promise<void> {
    const client = await this.meet(node);
    await client.createTopic('plain', 3, { configs: { 'retention.ms': '777000000' } });
    await client.createTopic('idempotent', 1, { configs: { 'segment.bytes': '1048576' } });
    await client.createTopic('compressed', 2);
    await this.set(node, ['--entity-type', 'brokers', '--entity-default'], 'message.max.bytes=900000');
    await this.set(node, ['--entity-type', 'brokers', '--entity-name', '1'], 'log.retention.ms=888000000');
    await this.producer.begin(node.port);
    await this.addMore(node, 'a');
  }

  /** Adds a little more of each kind of data. */
  async addMore(node: Served, name: string): Promise<void> {
    const client = this.#client;
    for (let partition = 0; partition < 3; partition++) {
      assert.equal((await client.produce('plain', partition, { count: 5, valueBytes: 100 })).errorCode, 0);
    }
    for (const codec of codecs) {
      const args = ['--bootstrap-server', node.bootstrap, '--topic', 'compressed', '--compression-codec', codec];
      const input = Array.from({ length: 50 }, (_, index) => `${name} ${codec} ${index}\n`).join('');
      await tools.output(tool.consoleProducer, args, { input });
    }
    await this.producer.send(client, 12);
    const end = await client.offset('plain', 1, -1);
    assert.deepEqual(await client.deleteRecords('plain', 1, end - 2), { code: 0, low: end - 2 });
    await client.createTopic(`topic-${name}`, 2);
    await client.createTopic(`passing-${name}`, 2);
    // Apache Kafka acknowledges a new topic shortly before its broker knows it.
    const produced = async () => (await client.produce(`passing-${name}`, 0)).errorCode === 0 && 'there';
    assert.equal(await eventually(produced, 'the new topic is there'), 'there');
    assert.deepEqual(await client.deleteTopics([`passing-${name}`]), [0]);
    await this.set(node, ['--entity-type', 'topics', '--entity-name', `topic-${name}`], 'max.message.bytes=12345');
  }
}

/** Checks that a scrub finds no fault in Apache Kafka's files, and that the node has kept their metadata version. */
async function assertIntactAt(node: Served, level: string): Promise<void> {
  assert.deepEqual(await scrubBroker(node.port), []);
  const features = await tools.output(tool.features, ['--bootstrap-server', node.bootstrap, 'describe']);
  assert.match(features, new RegExp(`metadata\\.version .* FinalizedVersionLevel: ${level}`));
}

test('a data directory moves back and forth between Apache Kafka and Millrace without losing anything', async (t) => {
  if (!requireApacheKafka(t)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const scenario = new Scenario(t);
  const apacheKafka = async (format: boolean) => {
    const apache = await startApacheKafka({ logDirectory, format, properties: quick });
    t.after(() => apache.kill());
    return apache;
  };
  const check = async (node: Served, expected: HandOverState): Promise<void> => {
    const client = await scenario.meet(node);
    assert.deepEqual(await scenario.state(node), expected);
    await scenario.producer.sendAgain(client);
  };

  /** As in Apache Kafka, a kill reverts the log start offset to its last checkpoint. */
  const checkpointed = async (): Promise<void> => {
    const line = `plain 1 ${await scenario.startOfPlain()}`;
    const file = join(logDirectory, 'log-start-offset-checkpoint');
    const isThere = async () => readFileSync(file, 'utf8').split('\n').includes(line) && 'told';
    assert.equal(await eventually(isThere, `the checkpoint tells ${line}`), 'told');
  };

  const first = await apacheKafka(true);
  await scenario.begin(first);
  let state = await scenario.state(first);
  await first.stop();

  const node: Millrace = await startMillrace({ directory: logDirectory, properties: quick }, t);
  assert.ok(!node.output().includes('formatted '));
  await check(node, state);
  await assertIntactAt(node, '4.4-IV2');
  await scenario.addMore(node, 'b');
  state = await scenario.state(node);
  await checkpointed();
  await node.kill();
  await node.restart();
  await check(node, state);
  await node.stop();
  await dumpAll(tools, logDirectory);

  const second = await apacheKafka(false);
  await check(second, state);
  await scenario.addMore(second, 'c');
  state = await scenario.state(second);
  await checkpointed();
  await second.kill();

  await node.restart();
  await check(node, state);
  await scenario.addMore(node, 'd');
  state = await scenario.state(node);
  // Finally, Apache Kafka recovers the directory of a killed Millrace node.
  await checkpointed();
  await node.kill();

  const third = await apacheKafka(false);
  await check(third, state);
  await third.stop();
  await dumpAll(tools, logDirectory);
});

test('what Apache Kafka has compacted or deleted is not taken for a loss, although the manifests still list it', async (t) => {
  if (!requireApacheKafka(t)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const node = await startMillrace({ directory: logDirectory, properties: { 'log.cleaner.enable': 'false' } }, t);
  const before = await NodeClient.connect(node.port, t);
  const policies = { compacted: { 'cleanup.policy': 'compact' }, expired: { 'retention.bytes': '1' } };
  const segmentsOf = (topic: string) =>
    readdirSync(join(logDirectory, `${topic}-0`)).filter((name) => name.endsWith('.log'));
  for (const [topic, configs] of Object.entries(policies)) {
    await before.createTopic(topic, 1, { configs: { ...configs, 'segment.ms': '1000' } });
    for (let age = 5; age > 0; age--) {
      const batch = new BatchBuilder({}).append(Date.now() - age * 2000, Buffer.from('key'), Buffer.from('value'));
      assert.equal((await before.produce(topic, 0, batch.build(checksum))).errorCode, 0);
    }
  }
  await node.stop();
  const eager = {
    'log.initial.task.delay.ms': '0',
    'log.retention.check.interval.ms': '200',
    'log.cleaner.backoff.ms': '200',
  };
  const listed = () =>
    Object.keys(policies).map(
      (topic) => manifestOf(readFileSync(join(logDirectory, `${topic}-0/partition.metadata`)))!.layout!.segments.length,
    );
  const apache = await startApacheKafka({ logDirectory, format: false, properties: eager });
  t.after(() => apache.kill());
  await until(async () => segmentsOf('compacted').length === 2 && segmentsOf('expired').length === 1);
  await apache.stop();
  assert.deepEqual(listed(), [4, 4]);
  for (let start = 0; start < 2; start++) {
    await node.restart();
    const client = await NodeClient.connect(node.port, t);
    assert.deepEqual([await client.offset('expired', 0, -2), await client.offset('compacted', 0, -1)], [4, 5]);
    assert.deepEqual(await scrubBroker(node.port), []);
    assert.doesNotMatch(node.output(), /cannot be read|has lost records|start offset is raised/);
    await node.stop();
  }
});

const numbers = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, index) => `${from + index}\n`).join('');

async function produce(bootstrap: string, from: number, to: number): Promise<void> {
  const args = ['--bootstrap-server', bootstrap, '--topic', 'kept', '--compression-codec', 'lz4'];
  await tools.output(tool.consoleProducer, args, { input: numbers(from, to) });
}

async function consume(bootstrap: string, count: number): Promise<string> {
  return tools.output(tool.consoleConsumer, [
    ...['--bootstrap-server', bootstrap, '--topic', 'kept', '--partition', '0', '--offset', 'earliest'],
    ...['--max-messages', String(count), '--timeout-ms', '120000', '--command-property', 'enable.auto.commit=false'],
  ]);
}

async function describe(bootstrap: string): Promise<string> {
  const at = ['--bootstrap-server', bootstrap];
  const topic = await tools.output(tool.topics, [...at, '--describe', '--topic', 'kept']);
  const brokers = ['--entity-type', 'brokers', '--entity-default'];
  return topic + (await tools.output(tool.configs, [...at, '--describe', ...brokers]));
}

test("the previous release of Apache Kafka and Millrace serve each other's data directories", async (t) => {
  const release = 'previous';
  if (!requireApacheKafka(t, release)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const apache = await startApacheKafka({ release, logDirectory });
  t.after(() => apache.kill());
  const create = ['--create', '--topic', 'kept', '--config', 'segment.bytes=1048576'];
  await tools.output(tool.topics, ['--bootstrap-server', apache.bootstrap, ...create]);
  const set = ['--alter', '--entity-type', 'brokers', '--entity-default', '--add-config', 'message.max.bytes=900000'];
  await tools.output(tool.configs, ['--bootstrap-server', apache.bootstrap, ...set]);
  await produce(apache.bootstrap, 0, 500);
  const described = await describe(apache.bootstrap);
  await apache.stop();

  const node = await startMillrace({ directory: logDirectory }, t);
  assert.ok(!node.output().includes('formatted '));
  assert.equal(await describe(node.bootstrap), described);
  assert.equal(await consume(node.bootstrap, 500), numbers(0, 500));
  await assertIntactAt(node, '4.3-IV0');
  await produce(node.bootstrap, 500, 1000);
  await tools.output(tool.topics, ['--bootstrap-server', node.bootstrap, '--create', '--topic', 'ours']);
  // Repeat after an unclean shutdown.
  await node.kill();
  await node.restart();
  assert.equal(await consume(node.bootstrap, 1000), numbers(0, 1000));
  await produce(node.bootstrap, 1000, 1100);
  await node.stop();

  const again = await startApacheKafka({ release, logDirectory, format: false });
  t.after(() => again.kill());
  assert.equal(await describe(again.bootstrap), described);
  assert.equal(await tools.output(tool.topics, ['--bootstrap-server', again.bootstrap, '--list']), 'kept\nours\n');
  await produce(again.bootstrap, 1100, 1200);
  assert.equal(await consume(again.bootstrap, 1200), numbers(0, 1200));
  await again.stop();
});
