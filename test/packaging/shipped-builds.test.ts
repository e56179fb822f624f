/** Slow builds: the Dockerfile from source, and the artifacts for the other architecture. */

import assert from 'node:assert/strict';
import { cpSync, existsSync, globSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { makeInstallation, nodeInInstallation } from '#tools/release/installation.ts';
import { runProgram } from '#tools/release/run-program.ts';
import { makeSingleFile } from '#tools/release/single-file.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { buildAndUnpack, importRoot, requireImage, runImage } from './shipped/built-image.ts';
import { sharedDist } from './shipped/installation.ts';
import { makeLocalDebian } from './shipped/local-debian.ts';
import { StartedProgram } from './shipped/started-program.ts';

/** The field of an ELF header that names the architecture, and its value for arm64. */
const elfMachineAt = 18;
const elfAarch64 = 183;

/** Stands in for the Node image: Debian with this machine's Node, npm and registry configuration. */
function nodeImage(storage: string): string {
  const root = makeLocalDebian(['busybox', 'libgssapi-krb5-2']);
  cpSync(process.execPath, join(root, 'usr/local/bin/node'));
  cpSync(dirname(dirname(realpathSync(findProgram('npm')!))), join(root, 'usr/local/lib/npm'), { recursive: true });
  symlinkSync('../lib/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'));
  const variables = [`npm_config_registry=${runProgram('npm', ['config', 'get', 'registry'])}`];
  const authorities = process.env.NODE_EXTRA_CA_CERTS;
  if (authorities) {
    cpSync(authorities, join(root, 'etc/authorities.pem'), { dereference: true });
    variables.push('NODE_EXTRA_CA_CERTS=/etc/authorities.pem');
  }
  return importRoot(storage, root, 'local-node', variables);
}

test('the Dockerfile builds a working image from the sources alone', async (t) => {
  if (!requireImage(t)) return;
  const storage = tempDirFor(t);
  const base = nodeImage(storage);
  const image = buildAndUnpack({ storage, buildArguments: { BUILD_IMAGE: base, SYSTEM_IMAGE: base } });
  const env = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://127.0.0.1:9092' };
  const node = runImage(t, image, { env, network: [] });
  await node.prints(/"natives":"all".*Kafka Server started/s);
  assert.equal(
    await node.sh('millrace topic create a >/dev/null; echo one | millrace produce a >/dev/null; millrace consume a'),
    'one\n',
  );
  assert.equal(await node.stop(), 0);
});

test('the installation for arm64 has Node and all native code for that architecture', (t) => {
  const installation = join(tempDirFor(t), 'installation');
  makeInstallation(installation, 'arm64', sharedDist());
  const programs = [nodeInInstallation, ...globSync('*/**/*.node', { cwd: installation })];
  assert.ok(programs.some((path) => path.includes('prebuilt')) && programs.some((path) => path.includes('zstd')));
  for (const path of programs) {
    assert.equal(readFileSync(join(installation, path)).readUInt16LE(elfMachineAt), elfAarch64, path);
  }
});

test('the arm64 single executable runs with its native code under an emulator', async (t) => {
  const libraries = '/usr/aarch64-linux-gnu';
  if (findProgram('qemu-aarch64') === null || !existsSync(join(libraries, 'lib/libatomic.so.1'))) {
    skipForWant(t, 'qemu-user with libstdc++6-arm64-cross and libatomic1-arm64-cross');
    return;
  }
  const cwd = tempDirFor(t);
  const [installation, file] = [join(cwd, 'installation'), join(cwd, 'millrace')];
  makeInstallation(installation, 'arm64', sharedDist());
  makeSingleFile(installation, file);
  assert.match(readFileSync(join(installation, 'sbom.cdx.json'), 'utf8'), /zstd-linux-arm64-gnu/);
  // Under any name but `node`, the executable would re-execute itself outside the emulator.
  const parameters = ['-L', libraries, '-0', 'node', file, 'start', '--port', '0', '--json'];
  const slow = ['--override', 'broker.session.timeout.ms=600000'];
  const node = new StartedProgram(t, findProgram('qemu-aarch64')!, [...parameters, ...slow], {
    cwd,
    env: { HOME: cwd },
  });
  const { bootstrap } = JSON.parse((await node.prints(/^.*"bootstrap".*\n/m))[0]);
  await node.prints(/"natives":"all"/);
  {
    await using client = await connect({ bootstrap });
    for (const compression of ['snappy', 'lz4', 'zstd'] as const) {
      await using producer = client.producer({ compression });
      await producer.send({ topic: 'a', value: compression.repeat(100) });
    }
    await using reader = client.reader({ topics: ['a'], from: 'earliest' });
    const [record] = await reader.read({ maxWaitMs: 60_000 });
    assert.equal(Buffer.from(record.value!).toString(), 'snappy'.repeat(100));
  }
  assert.equal(await node.stop(), 0);
  assert.doesNotMatch(node.printed, /using a JavaScript fallback for/);
});
