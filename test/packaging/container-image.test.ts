/** Runs the image's scripts under a temporary root, without a container. shipped/image.ts runs the image itself. */
import assert from 'node:assert/strict';
import { chmodSync, cpSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runProgram } from '#tools/release/run-program.ts';
import { readSource, repositoryRoot } from '#tools/source-files.ts';
import { listTopics, metadata } from '../support/clients/calls.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { scrape } from '../support/nodes/read-metrics.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { testContainerStarts } from './container-scenarios.ts';
import { sharedDist } from './shipped/installation.ts';
import { StartedProgram } from './shipped/started-program.ts';

/** Copies the files of an installation and runs the layout script. The packages and Node are only linked. */
function makeImage() {
  const image = makeTempDir();
  const home = join(image, 'opt/kafka');
  for (const path of ['package.json', 'bin', 'docker', 'native-bindings/prebuilt'])
    cpSync(join(repositoryRoot, path), join(home, path), { recursive: true });
  cpSync(sharedDist(), join(home, 'dist'), { recursive: true });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(home, 'node_modules'));
  runProgram('sh', [join(home, 'docker/layout.sh'), image]);
  const PATH = `${image}/usr/local/bin:/usr/bin:/bin`;
  return { image, env: { MILLRACE_CONTAINER_ROOT: image, PATH, KAFKA_LOG_DIRS: join(image, 'data') } };
}

function start(t: TestContext, script: string, variables: Readonly<Record<string, string>>): StartedProgram {
  const { image, env } = makeImage();
  const parameters = ['-c', script.replaceAll('/etc/', `${image}/etc/`)];
  return new StartedProgram(t, 'bash', parameters, { env: { ...variables, ...env } });
}

testContainerStarts(start);

test('without /healthz, the health check probes the listener and reports the result', async (t) => {
  const { image, env: ofImage } = makeImage();
  const [port] = await freePorts(1);
  const listeners = { KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}`, KAFKA_MILLRACE_HTTP_LISTENERS: '' };
  const env = { ...ofImage, ...listeners, KAFKA_MILLRACE_METRICS_LISTENER: '' };
  const check = () => runCommand(join(image, 'etc/kafka/docker/health'), [], { env });
  const node = new StartedProgram(t, join(image, 'etc/kafka/docker/run'), [], { env });
  await node.prints(/Kafka Server started/);
  assert.equal((await check()).code, 0);
  await node.stop();
  const { code, stderr } = await check();
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`the node does not respond on port ${port}: connect ECONNREFUSED`));
});

async function singleNode(more: Readonly<Record<string, string>>) {
  const { image, env } = makeImage();
  const [port, unreachable] = await freePorts(2);
  const variables = {
    KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}`,
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://127.0.0.1:${unreachable}`,
    KAFKA_MILLRACE_HTTP_LISTENERS: '',
    KAFKA_MILLRACE_METRICS_LISTENER: '',
  };
  const all = { ...env, ...variables, ...more };
  const run = (path: string, ...words: string[]) => runCommand(join(image, path), words, { env: all });
  return { image, env: all, port, unreachable, run };
}

test('the container is ready once its topics exist, although it cannot reach its advertised port', async (t) => {
  const file = join(makeTempDir(), 'cluster.yaml');
  writeFileSync(file, 'topics:\n  declared:\n    partitions: 3\n');
  const { image, env, port, unreachable, run } = await singleNode({
    KAFKA_CREATE_TOPICS: 'listed:2:1,bad:x',
    MILLRACE_APPLY: file,
  });
  const script = (name: string) => join(image, `opt/bitnami/scripts/kafka/${name}.sh`);
  const node = new StartedProgram(t, script('entrypoint'), [script('run')], { env });
  await node.prints(/bad:x is skipped.*Kafka Server started/s);
  assert.deepEqual((await listTopics(port)).sort(), ['declared', 'listed']);
  const { topics } = await metadata(port, 'declared', 'listed');
  assert.deepEqual(topics.map(({ name, partitions }) => `${name} ${partitions.length}`).sort(), [
    'declared 3',
    'listed 2',
  ]);
  const checks = [
    run('etc/kafka/docker/health'),
    run('usr/bin/nc', '-zv', '-w', '30', '127.0.0.1', String(port)),
    run('usr/bin/cub', 'kafka-ready', '-b', `127.0.0.1:${port}`, '1', '60'),
    run('opt/bitnami/kafka/bin/kafka-topics.sh', '--version'),
    run('usr/bin/kafka-topics', '--version'),
    run('usr/bin/nc', '-z', '127.0.0.1', String(unreachable)),
    run('usr/bin/ub', 'kafka-ready', '2', '0', `--bootstrap-servers=127.0.0.1:${port}`),
  ];
  assert.deepEqual(
    (await Promise.all(checks)).map(({ code }) => code),
    [0, 0, 0, 0, 0, 1, 1],
  );
});

test('the container serves but is unhealthy while a topic lacks brokers, also if its output is full', async (t) => {
  const { image, env, port, run } = await singleNode({ KAFKA_CREATE_TOPICS: 'replicated:1:2' });
  const node = new StartedProgram(t, 'sh', ['-c', `exec ${image}/etc/kafka/docker/run >/dev/full`], { env });
  const reason = /initial topics do not exist yet: .*replicated.*replication factor/i;
  await until(
    async () => reason.test((await run('etc/kafka/docker/health')).stderr),
    'the health check names the topic',
  );
  assert.equal((await metadata(port)).brokers.length, 1);
  assert.equal(await node.stop(), 0);
});

test('the node starts and stops cleanly if its readiness message cannot be written', async (t) => {
  const { image, env, run } = await singleNode({});
  const node = new StartedProgram(t, 'sh', ['-c', `exec ${image}/etc/kafka/docker/run >/dev/full`], { env });
  await until(async () => (await run('etc/kafka/docker/health')).code === 0, 'it is healthy');
  assert.equal((await run('etc/kafka/docker/health')).code, 0);
  assert.equal(await node.stop(), 0, node.printed);
});

test('only the owner can read the properties, also in a file that an earlier release wrote', async () => {
  const { image, run } = await singleNode({ KAFKA_SSL_KEY_PASSWORD: 'secret' });
  const file = join(image, 'opt/kafka/config/server.properties');
  for (const start of ['first', 'second']) {
    assert.equal((await run('etc/kafka/docker/configure')).code, 0);
    assert.equal(statSync(file).mode & 0o777, 0o600, start);
    chmodSync(file, 0o644);
  }
});

test('a file with schemas stops the container, which could never become ready', async () => {
  const file = join(makeTempDir(), 'cluster.yaml');
  writeFileSync(file, 'schemas: {}\n');
  const { run } = await singleNode({ MILLRACE_APPLY: file });
  const { code, stderr } = await run('etc/kafka/docker/run');
  assert.equal(code, 1);
  assert.match(stderr, /MILLRACE_APPLY: .*cluster.yaml has schemas/);
});

test("the leader of the quorum reports its own vote to Strimzi's dashboard", async (t) => {
  const [port] = await freePorts(1);
  const variables = { KAFKA_NODE_ID: '7', KAFKA_MILLRACE_METRICS_LISTENER: `http://127.0.0.1:${port}` };
  const { image, env } = await singleNode(variables);
  const node = new StartedProgram(t, join(image, 'etc/kafka/docker/run'), [], { env });
  await node.prints(/Kafka Server started/);
  await until(async () => (await scrape(port)).value('kafka_server_raftmetrics_current_vote') === 7, 'it has voted');
});

test('two empty voters wait for the third, pass the health check for Swarm meanwhile, and get its topics', async (t) => {
  const ports = await freePorts(7);
  const [ids, data] = [[0, 1, 2], makeTempDir()];
  const images = ids.map(makeImage);
  const startVoter = (id: number, more: Readonly<Record<string, string>> = {}) => {
    const { image, env } = images[id];
    const variables = {
      KAFKA_NODE_ID: String(id),
      KAFKA_PROCESS_ROLES: 'broker,controller',
      KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${ports[id]},CONTROLLER://127.0.0.1:${ports[3 + id]}`,
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_CONTROLLER_QUORUM_VOTERS: ids.map((each) => `${each}@127.0.0.1:${ports[3 + each]}`).join(),
      KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '1000',
      KAFKA_LOG_DIRS: join(data, String(id)),
      KAFKA_MILLRACE_HTTP_LISTENERS: '',
      KAFKA_MILLRACE_METRICS_LISTENER: id === 0 ? `http://127.0.0.1:${ports[6]}` : '',
      KAFKA_NUM_IO_THREADS: '1',
    };
    return new StartedProgram(t, join(image, 'etc/kafka/docker/run'), [], { env: { ...env, ...variables, ...more } });
  };
  const haveStarted = (nodes: readonly StartedProgram[]) =>
    Promise.all(nodes.map((node) => node.prints(/Kafka Server started/)));
  const first = [startVoter(0), startVoter(1), startVoter(2, { KAFKA_CREATE_TOPICS: 'orders:1:1' })];
  await haveStarted(first);
  // The third voter keeps its volume, so it must have the topic.
  await until(async () => (await listTopics(ports[2])).includes('orders'));
  await Promise.all(first.map((node) => node.stop('SIGKILL')));
  for (const id of [0, 1]) rmSync(join(data, String(id)), { recursive: true });

  const empty = [0, 1].map((id) => startVoter(id));
  for (const node of empty) await node.prints(/has no metadata yet.*for node 2\b/);
  const [, variable] = /^HEALTHCHECK .*health", "(\w+)=\d+"\]$/m.exec(readSource('docker/Dockerfile'))!;
  for (const { image, env } of images.slice(0, 2)) {
    const check = (...words: string[]) => runCommand(join(image, 'etc/kafka/docker/health'), words, { env });
    await until(async () => (await check(`${variable}=0`)).code === 0, 'a waiting node passes the check');
    assert.deepEqual([(await check()).code, (await check(`${variable}=3600`)).code], [1, 1]);
  }
  await haveStarted([...empty, startVoter(2)]);
  assert.deepEqual(await listTopics(ports[0]), ['orders']);
});
