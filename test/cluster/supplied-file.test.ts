/** Clusters that are set up by hand from the supplied `server.properties`, with no setting for safety. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readSource } from '#tools/source-files.ts';
import { OutageLoad } from '../crash/journal/outage-load.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { RawProducer } from '../support/clients/raw-producer.ts';
import { ClusterNode, freeNodePorts, type Place, startAll } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { eventually, until } from '../support/nodes/until.ts';

const supplied = Object.fromEntries(parseProperties(readSource('config/server.properties')));

/** Changes only the ID and the addresses. */
async function nodeOf(place: Place, voters: readonly Place[]): Promise<ClusterNode> {
  const listeners = `PLAINTEXT://127.0.0.1:${place.port},CONTROLLER://127.0.0.1:${place.controllerPort}`;
  const [http, metrics] = await freePorts(2);
  const wholeFile = {
    ...supplied,
    'node.id': String(place.id),
    'controller.quorum.bootstrap.servers': voters.map((voter) => `127.0.0.1:${voter.controllerPort}`).join(),
    listeners,
    'advertised.listeners': listeners,
    'millrace.http.listeners': `http://127.0.0.1:${http}`,
    'millrace.metrics.listener': `http://127.0.0.1:${metrics}`,
  };
  return new ClusterNode(place, voters, { wholeFile });
}

const bootstrapOf = (nodes: readonly ClusterNode[]) => nodes.map(({ place }) => `127.0.0.1:${place.port}`).join();
const registryOf = (node: ClusterNode) => node.properties['millrace.http.listeners'];
const schemaOf = (name: string) => JSON.stringify({ type: 'record', name, fields: [] });

function registerSchema(node: ClusterNode, name: string): Promise<number> {
  return eventually(async () => {
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ schema: schemaOf(name) });
    const response = await fetch(`${registryOf(node)}/subjects/${name}/versions`, { method: 'POST', headers, body });
    return response.ok && ((await response.json()) as { id: number }).id;
  }, `the schema ${name} is registered`);
}

/** The smallest ISR of each topic. */
async function inSync(client: Client): Promise<Record<string, number>> {
  const { topics } = await client.call(apiKey.Metadata, { topics: null });
  return Object.fromEntries(
    topics.map(({ name, partitions }) => [name, Math.min(...partitions.map(({ isrNodes }) => isrNodes.length))]),
  );
}

async function untilHealthy(node: ClusterNode): Promise<void> {
  let text = '';
  await until(async () => {
    const { printed, ended } = new InProcessCli(bootstrapOf([node])).begin('status --check');
    const status = await ended;
    text = printed.text;
    return status === 0;
  }).catch((cause) => Promise.reject(new Error(text, { cause })));
}

test('three nodes lose each disk in turn under load, but no record, offset, transaction or schema', async (t) => {
  const places = await freeNodePorts(3);
  const nodes = await Promise.all(places.map((place) => nodeOf(place, places)));
  const voters = places.map(({ id, controllerPort }) => `${id}@127.0.0.1:${controllerPort}:DirectoryOfNode00000${id}A`);
  await startAll(t, nodes, ['--initial-controllers', voters.join()]);
  const bootstrap = bootstrapOf(nodes);
  await using client = await connect({ bootstrap });
  const load = await OutageLoad.create(client, -1);
  const schemas = new Map<number, string>();
  for (const [at, node] of nodes.entries()) {
    const other = nodes[(at + 1) % nodes.length];
    schemas.set(await registerSchema(node, `Order${at}`), schemaOf(`Order${at}`));
    await load.rejoin(client);
    const isDue = () => true;
    await load.run(await connect({ bootstrap }), 5, isDue, () => node.kill());
    await node.replaceDisk(['--no-initial-controllers']);
    // The other two carry on.
    assert.deepEqual(await load.lostRecords(client), []);
    await load.assertCommitsSurvived(client);
    await node.start();
    await untilHealthy(other);
    for (const [id, schema] of schemas) {
      const response = await fetch(`${registryOf(node)}/schemas/ids/${id}`);
      assert.equal(((await response.json()) as { schema: string }).schema, schema);
    }
  }
  assert.equal(schemas.size, 3);
  assert.deepEqual(await load.lostRecords(client), []);
  const all = { __consumer_offsets: 3, __transaction_state: 3, _schemas: 3, orders: 3, payments: 3 };
  assert.deepEqual(await inSync(client), all);
});

test('the internal topics of a single node grow while commits go on, and one command corrects the others', async (t) => {
  const places = await freeNodePorts(3);
  const [first, ...others] = await Promise.all(places.map((place) => nodeOf(place, [places[0]])));
  await startAll(t, [first], ['--standalone']);
  await using client = await connect({ bootstrap: bootstrapOf([first]) });
  const millrace = new InProcessCli(bootstrapOf([first]));
  await millrace.run('topic create orders');
  await millrace.run('topic create scratch --config millrace.accepted.replication.factor=1');
  await registerSchema(first, 'Order');
  const producer = new RawProducer(client, 'billing', 'orders');
  let offset = 0;
  const commit = async () => {
    await setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: ++offset }]);
    assert.equal((await producer.init()).errorCode, 0);
  };
  await commit();
  const internal = ['__consumer_offsets', '__transaction_state', '_schemas'];
  await Promise.all([
    startAll(t, others, ['--no-initial-controllers']),
    until(async () => {
      await commit();
      const counts = await inSync(client);
      return internal.every((name) => counts[name] === 3);
    }, 'the internal topics have three replicas'),
  ]);
  assert.equal((await groupOffsets(client, 'billing'))[0].offset, offset);
  const [, command] = /records of orders, because.*\nRun `millrace (.*?) --server/.exec(
    await millrace.run('status --check', 1),
  )!;
  await millrace.run(command);
  await untilHealthy(first);
  const { orders, scratch } = await inSync(client);
  assert.deepEqual([orders, scratch], [3, 1]);
});
