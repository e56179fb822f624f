/** Real nodes on hosts of their own. Sessions outlast the test, so only the host monitor can fence a broker. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { canProbeConnections } from '#native/descriptors.ts';
import { requireSandbox } from '../../packaging/shipped/sandbox.ts';
import { ClusterNode, startAll } from '../../support/nodes/cluster.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { PrivateNetwork } from './private-network.ts';

const ids = [1, 2, 3, 4, 5];
const [port, controllerPort] = [9092, 9093];
const watched = 'the host of a broker is reachable';

/** Connects until the kernel drops a connection. With a backlog of one, each listening thread queues two. */
const fillAcceptQueue = `
  const next = () => require('node:net').connect({ host: process.argv[1], port: ${port}, timeout: 300 })
    .once('connect', function () { this.destroy(); next(); })
    .once('timeout', () => process.exit(0));
  next();`;

function nodeOn(network: PrivateNetwork, id: number): ClusterNode {
  const address = network.addressOf(id);
  const listeners = `PLAINTEXT://${address}:${port},CONTROLLER://${address}:${controllerPort}`;
  const properties = {
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.voters': ids.map((each) => `${each}@${network.addressOf(each)}:${controllerPort}`).join(','),
    'broker.session.timeout.ms': '600000',
    'socket.listen.backlog.size': '1',
    'auto.leader.rebalance.enable': 'false',
  };
  return new ClusterNode({ id, port, controllerPort }, [], {
    properties,
    behind: [...network.on(id), 'env', 'MILLRACE_LOG_LEVEL=debug'],
  });
}

function timesLogged({ running }: ClusterNode, message: string, brokerId: number): number {
  return running.lines.filter((line) => line.includes(message) && line.includes(`"brokerId":${brokerId},`)).length;
}

test('a broker is fenced early if its host is unreachable, but not if its process is only paused', async (t) => {
  if (!canProbeConnections && !skipForWant(t, 'the C code of native-bindings')) return;
  if (!requireSandbox(t)) return;
  const network = await PrivateNetwork.make(t, ids);
  const nodes = ids.map((id) => nodeOn(network, id));
  await startAll(t, nodes);
  const tool = (name: string, id: number, words: string, input?: string): Promise<string> => {
    const server = ['--bootstrap-server', `${network.addressOf(id)}:${port}`];
    return network.run(
      [join(import.meta.dirname, '../../../bin', `kafka-${name}.sh`), ...server, ...words.split(' ')],
      input,
    );
  };
  const said = (message: string, id: number): number =>
    nodes.filter((node) => timesLogged(node, message, id) > 0).length;

  const gone = Number(/LeaderId:\s+(\d+)/.exec(await tool('metadata-quorum', 1, 'describe --status'))![1]);
  const [stopped, heir, other] = ids.filter((id) => id !== gone);
  await tool('topics', heir, `--create --topic t --replica-assignment ${gone}:${heir}:${other}`);
  await tool('console-producer', heir, '--topic t', 'before\n');
  await until(() => ids.every((id) => said(watched, id) === ids.length - 1), 'every node watches all others');

  await suspend(nodes[stopped - 1].pid);
  await network.run([process.execPath, '-e', fillAcceptQueue, network.addressOf(stopped)]);
  await network.setLinkState(gone, 'down');
  await until(() => said('its host is unreachable from this controller', gone) > 0, 'the vanished broker is fenced');
  process.kill(nodes[stopped - 1].pid, 'SIGCONT');

  const described = () => tool('topics', heir, '--describe --topic t');
  await eventually(async () => (await described()).includes(`Leader: ${heir}\t`), 'another broker leads');
  await tool('console-producer', heir, '--topic t', 'after\n');
  const read = await tool('console-consumer', heir, '--topic t --partition 0 --offset earliest --max-messages 2');
  assert.equal(read, 'before\nafter\n');
  // The stopped broker went silent first, but only the disconnected host found it unreachable.
  for (const node of nodes.filter(({ place }) => place.id !== gone)) {
    assert.equal(timesLogged(node, 'the host of a broker is unreachable', stopped), 0);
  }
  for (const id of ids) if (id !== gone) assert.equal(said('fencing a broker', id), 0, `${id} was fenced`);

  await network.setLinkState(gone, 'up');
  await until(() => timesLogged(nodes[heir - 1], watched, gone) > 1, 'the broker is back, and is watched again');
});
