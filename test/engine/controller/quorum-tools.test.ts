/** Adding and removing voters, with Apache Kafka's tool and by auto-join. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run as metadataQuorum } from '#cli/kafka/kafka-metadata-quorum.ts';
import { run as millrace } from '#cli/millrace/main.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { describeQuorum, leaderOf } from '../../support/clients/quorum-calls.ts';
import { ClusterNode, freeNodePorts, startAll } from '../../support/nodes/cluster.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { eventually } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

/** Starts a dynamic quorum in which the first node is the only initial voter. */
async function startDynamic(
  t: { after(run: () => Promise<void>): void },
  joining: Readonly<Record<string, string>>,
  all: Readonly<Record<string, string>> = {},
): Promise<ClusterNode[]> {
  const places = await freeNodePorts(3);
  const nodes = places.map((place, at) => {
    const properties = at === 0 ? all : { ...all, ...joining };
    return new ClusterNode(place, places, { hasVotersInLog: true, properties });
  });
  for (const [at, node] of nodes.entries()) {
    await node.format([at === 0 ? '--standalone' : '--no-initial-controllers']);
  }
  await startAll(t, nodes);
  return nodes;
}

async function run(args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await tools.run(tool.metadataQuorum, args);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

test('kafka-metadata-quorum describes our quorum, and adds and removes its controllers', async (t) => {
  if (!requireApacheKafka(t)) return;
  // The long timeout keeps a slow leader in place until it is removed.
  const nodes = await startDynamic(t, {}, { 'controller.quorum.fetch.timeout.ms': '20000' });
  const [first, second, third] = nodes as [ClusterNode, ClusterNode, ClusterNode];
  const bootstrap = ['--bootstrap-server', first.running.bootstrap];
  const status = await run([...bootstrap, 'describe', '--status']);
  assert.match(status, /LeaderId:\s+1/);
  assert.match(status, /CurrentVoters:\s+\[\{"id": 1, /);
  assert.match(status, /CurrentObservers:\s+\[\{"id": [23], .*\{"id": [23], /);
  const adding = (node: ClusterNode) => ['--command-config', node.file, ...bootstrap, 'add-controller'];
  const apache = await run(adding(second));
  const ours = await runOurs(metadataQuorum, adding(third));
  const plain = (text: string) => text.replace(/(?<=controller )\d|(?<=id )\S{22}|(?<=:)\d+$/gm, 'X');
  assert.deepEqual({ ...ours, stdout: plain(ours.stdout) }, { code: 0, stdout: plain(apache), stderr: '' });
  const replication = await run([...bootstrap, 'describe', '--replication']);
  assert.match(replication, /^1\s.*Leader\s*$/m);
  assert.match(replication, /^2\s.*Follower\s*$/m);
  assert.match(replication, /^3\s.*Follower\s*$/m);
  const again = await tools.run(tool.metadataQuorum, ['--command-config', second.file, ...bootstrap, 'add-controller']);
  assert.notEqual(again.code, 0);
  assert.match(again.stdout + again.stderr, /DuplicateVoterException/);

  // Remove the leader. Another node takes over, and the removed one becomes an observer.
  const removed = ['--controller-id', '1', '--controller-directory-id', first.directoryId];
  const where = ['--bootstrap-controller', `127.0.0.1:${second.place.controllerPort}`];
  const removal = await runOurs(metadataQuorum, [...where, 'remove-controller', ...removed]);
  const done = `Removed KRaft controller 1 with directory id ${first.directoryId}\n`;
  assert.deepEqual(removal, { code: 0, stdout: done, stderr: '' });
  const places = nodes.map(({ place }) => place);
  await eventually(async () => {
    const { leaderId, ends, observers } = await leaderOf(places);
    return leaderId !== 1 && ends.size === 2 && observers.includes(1) ? true : null;
  }, 'another leader');
  await eventually(() => tryCreateTopic(first.place.port, 'by-the-removed'), 'a topic');
});

test('auto-joining controllers become voters, and the quorum survives the loss of the first', async (t) => {
  const nodes = await startDynamic(t, { 'controller.quorum.auto.join.enable': 'true' });
  const places = nodes.map(({ place }) => place);
  await eventually(async () => ((await leaderOf(places)).ends.size === 3 ? true : null), 'three voters');
  // Once the topic is committed, the earlier voter changes are also replicated beyond the first node.
  await eventually(() => tryCreateTopic(places[0]!.port, 'before'), 'a first topic');
  await nodes[0]!.running.kill();
  await eventually(() => tryCreateTopic(places[1]!.port, 'after'), 'a topic');
  assert.equal((await describeQuorum(places[1]!.controllerPort).then((view) => view?.leaderId ?? 0)) === 1, false);
});

test('a non-voting controller logs working commands for adding it as a voter', async (t) => {
  const nodes = await startDynamic(t, { 'controller.quorum.auto.join.enable': 'false' });
  const places = nodes.map(({ place }) => place);
  const [first, , third] = nodes as [ClusterNode, ClusterNode, ClusterNode];
  const adviceOf = (node: ClusterNode): Promise<string> =>
    eventually(async () => {
      const line = node.running.lines.find((each) => each.includes('is not a voter in the metadata quorum'));
      return line === undefined ? null : /[Rr]un: (.*)/.exec(JSON.parse(line).msg)![1]!;
    }, `node ${node.place.id} says what to type`);
  const obey = async (node: ClusterNode): Promise<void> => {
    const ran = await runCommand('sh', ['-ec', await adviceOf(node)], { cwd: join(import.meta.dirname, '../../..') });
    assert.equal(ran.code, 0, ran.stderr);
  };
  for (const node of nodes.slice(1)) await obey(node);
  assert.equal((await leaderOf(places)).ends.size, 3);

  await third.running.kill();
  await third.replaceDisk(['--no-initial-controllers']);
  await third.start();
  await adviceOf(third);
  const status = async () => {
    const { stdout } = await runOurs(millrace, ['status', '--server', first.running.bootstrap, '--format', 'json']);
    const { nodes: shown, warnings } = JSON.parse(stdout);
    const texts: string[] = warnings.map(({ what }: { what: string }) => what.slice(0, 27));
    // These nodes have offsets.topic.replication.factor=1, which is reported too.
    return { third: shown[2].controller, warnings: texts.filter((text) => !text.startsWith('offsets.topic.')) };
  };
  assert.deepEqual(await status(), { third: 'observer', warnings: ['controller 3 is not a voter'] });
  const { stdout } = await runOurs(millrace, ['doctor', first.running.bootstrap]);
  assert.match(stdout, /^look +controller 3 is not a voter/m);
  await obey(third);
  assert.deepEqual(await status(), { third: 'standby', warnings: [] });
});
