/**
 * Operators remove, restore and damage the journals and the meta.properties of crashed nodes. Apache Kafka has no such
 * files, so these histories have no recorded outcome: no acknowledged record may be lost while one good copy exists.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { createTopic } from '../../support/clients/calls.ts';
import { connectPatiently, NumberedTopic, valuesOf } from '../../support/clients/numbered-topic.ts';
import { type ClusterNode, TestCluster } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { framesOf, journalsIn, losePower } from '../../support/nodes/journals.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { until } from '../../support/nodes/until.ts';

/** The files of a node with one shard at some moment. */
interface Backup {
  readonly name: string;
  readonly journal: Buffer;
  readonly metaProperties: Buffer;
}

interface Target {
  readonly node: ClusterNode;
  readonly journal: string;
  readonly metaProperties: string;
  /** From earlier in the crashed process, and from the process before it. */
  readonly backups: Readonly<Record<'recent' | 'old', Backup>>;
}

interface Action {
  /** What the node reports about its journals. */
  readonly problems: readonly RegExp[];
  apply(target: Target): void | Promise<void>;
}

const [isMissing, isUnlisted] = [/it is missing/, /meta\.properties does not list it/];

const actions = {
  'remove the journal': { problems: [isMissing], apply: ({ journal }) => rmSync(journal) },
  // The older copy is a valid journal. The other replicas reveal the loss, or else the checkpointed high watermark.
  'restore an older copy of the journal': {
    problems: [],
    apply: ({ journal, backups }) => writeFileSync(journal, backups.recent.journal),
  },
  'restore the journal of an earlier start': {
    problems: [isMissing, isUnlisted],
    apply({ node, journal, backups: { old } }) {
      rmSync(journal);
      writeFileSync(join(node.directory, old.name), old.journal);
    },
  },
  'damage the middle of the journal': {
    problems: [/it is corrupt at byte \d+/],
    apply({ node, journal, backups }) {
      const frames = framesOf(node.directory, backups.recent.name);
      const { position, end } = frames[frames.length >> 1];
      writeFileSync(journal, readFileSync(journal).fill(0, position, end));
    },
  },
  'remove meta.properties and format': {
    problems: [],
    apply({ node, metaProperties }) {
      rmSync(metaProperties);
      return node.format();
    },
  },
  'restore meta.properties of an earlier start': {
    problems: [isMissing, isUnlisted],
    apply: ({ metaProperties, backups }) => writeFileSync(metaProperties, backups.old.metaProperties),
  },
  'restore meta.properties without a journal': {
    problems: [isUnlisted],
    apply({ metaProperties }) {
      const text = readFileSync(metaProperties, 'utf8').replace(/^version=.*/m, 'version=1');
      writeFileSync(metaProperties, text.replace(/^.*journal.*\n/gm, ''));
    },
  },
} satisfies Record<string, Action>;

type Steps = readonly (keyof typeof actions | null)[];

/** The action on each node. After a power failure, one node keeps what it needs to restore its logs. */
const histories: readonly (readonly ['kill -9' | 'power failure', Steps])[] = [
  [
    'kill -9',
    ['remove the journal', 'restore an older copy of the journal', 'restore the journal of an earlier start'],
  ],
  [
    'kill -9',
    [
      'restore meta.properties of an earlier start',
      'restore meta.properties without a journal',
      'damage the middle of the journal',
    ],
  ],
  ['power failure', ['remove the journal', 'restore an older copy of the journal', null]],
  ['power failure', [null, 'restore the journal of an earlier start', 'damage the middle of the journal']],
  ['power failure', ['restore meta.properties of an earlier start', null, 'restore meta.properties without a journal']],
  ['power failure', [null, 'remove meta.properties and format', null]],
  ['kill -9', [null, null, 'remove meta.properties and format']],
];

function backUp({ directory }: ClusterNode): Backup {
  const [name] = journalsIn(directory);
  const read = (file: string) => readFileSync(join(directory, file));
  return { name, journal: read(name), metaProperties: read('meta.properties') };
}

async function assertReported(node: ClusterNode, metricsPort: number, problems: readonly RegExp[], isLoss: boolean) {
  const expectedCount = isLoss ? problems.length : 0;
  const lossCount = async () => (await scrape(metricsPort)).value('millrace_journal_losses_total');
  await until(async () => (await lossCount())! >= expectedCount, `node ${node.place.id} counts its lost journals`);
  assert.equal(await lossCount(), expectedCount);
  const lines = node.running.lines.filter((line) => line.includes('a journal is unusable'));
  assert.equal(lines.length, problems.length, lines.join('\n'));
  for (const [at, line] of lines.entries()) {
    assert.match(line, problems[at]);
    assert.match(line, isLoss ? /"level":"error".*may have lost acknowledged/ : /"level":"warn".*in their segments/);
  }
}

async function isInSync(client: Client, topic: string): Promise<boolean> {
  return (await client.admin.topic(topic)).partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3);
}

test("operators' actions on journals lose nothing that another replica has, and leave evidence", async (t) => {
  const metricsPorts = await freePorts(3);
  const members = metricsPorts.map((port, at) => ({
    id: at + 1,
    properties: {
      'num.io.threads': '1',
      'log.flush.interval.messages': '1',
      'min.insync.replicas': '2',
      'millrace.journal.bytes': String(4 << 20),
      'millrace.metrics.listener': `http://127.0.0.1:${port}`,
    },
  }));
  const cluster = await TestCluster.start(members, t);
  const { nodes } = cluster;
  const [bootstrap, directories] = [cluster.bootstrap(), nodes.map(({ directory }) => directory)];
  const replicated = new NumberedTopic('replicated', 6);
  await createTopic(cluster.portOf(1), replicated.name, 6, { replicas: 3 });
  const work = async () => {
    await replicated.writeUntilJournaled(bootstrap, directories, 3);
    const backups = nodes.map(backUp);
    await replicated.write(bootstrap, 10);
    return backups;
  };
  let old = await work();
  await Promise.all(nodes.map((node) => node.kill()));
  await Promise.all(nodes.map((node) => node.start()));

  for (const [index, [ending, steps]] of histories.entries()) {
    const name = steps.flatMap((step, at) => (step === null ? [] : `${step} on ${at + 1}`)).join('; ');
    await t.test(`${ending}; ${name}`, async () => {
      await using client = await connectPatiently(bootstrap);
      await until(() => isInSync(client, replicated.name), 'all replicas are in sync');
      const sole = new NumberedTopic(`unreplicated.${index}`, 3);
      await createTopic(cluster.portOf(1), sole.name, 3, { replicas: [[1], [2], [3]] });
      await sole.writeUntilJournaled(bootstrap, directories);
      const recent = await work();
      await sole.write(bootstrap, 3);
      await Promise.all(nodes.map((node) => node.kill()));
      for (const [at, node] of nodes.entries()) {
        if (ending === 'power failure') losePower(node.directory);
        const [journal, metaProperties] = [recent[at].name, 'meta.properties'].map((file) =>
          join(node.directory, file),
        );
        const target = { node, journal, metaProperties, backups: { recent: recent[at], old: old[at] } };
        if (steps[at] !== null) await actions[steps[at]].apply(target);
      }
      old = recent;
      await Promise.all(nodes.map((node) => node.start()));

      await replicated.write(bootstrap, 1);
      await replicated.assertComplete(bootstrap);
      // A partition without another replica comes back by itself, with the records that are left.
      await sole.write(bootstrap, 1);
      for (const [at, step] of steps.entries()) {
        await assertReported(nodes[at], metricsPorts[at], step ? actions[step].problems : [], ending !== 'kill -9');
        const { length } = await valuesOf(client, sole.name, at);
        const isHarmless = ending === 'kill -9' || step === null || step === 'remove meta.properties and format';
        if (isHarmless) assert.equal(length, sole.roundCount);
        // The damaged frame need not have a record of this partition.
        else if (step !== 'damage the middle of the journal') assert.ok(length < sole.roundCount, step);
      }
    });
  }
});

test('an older copy of a journal is evidence if a sole replica then ends below its high watermark', async (t) => {
  const [port] = await freePorts(1);
  const properties = {
    'num.io.threads': '1',
    'log.flush.interval.messages': '1',
    'millrace.journal.bytes': String(4 << 20),
    'millrace.metrics.listener': `http://127.0.0.1:${port}`,
    'replica.high.watermark.checkpoint.interval.ms': '100',
  };
  const cluster = await TestCluster.start([{ id: 1, properties }], t);
  const [node] = cluster.nodes;
  const sole = new NumberedTopic('sole', 1);
  await createTopic(cluster.portOf(1), sole.name, 1);
  await sole.writeUntilJournaled(cluster.bootstrap(), [node.directory]);
  const { name, journal } = backUp(node);
  await sole.write(cluster.bootstrap(), 5);
  const checkpoint = join(node.directory, 'replication-offset-checkpoint');
  const line = `sole 0 ${sole.roundCount}\n`;
  await until(() => existsSync(checkpoint) && readFileSync(checkpoint, 'utf8').includes(line), 'a checkpoint');
  await node.kill();
  losePower(node.directory);
  writeFileSync(join(node.directory, name), journal);
  await node.start();
  await sole.write(cluster.bootstrap(), 1);
  assert.ok(node.running.lines.some((each) => each.includes('has lost records that no other replica has')));
  await until(async () => (await scrape(port)).value('millrace_damaged_logs_total') === 1, 'the loss is counted');
});
