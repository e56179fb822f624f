/** Runs the image's scripts under a temporary root, without a container. shipped/image.ts runs the image itself. */
import assert from 'node:assert/strict';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runProgram } from '#tools/release/run-program.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';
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
