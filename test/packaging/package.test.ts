/** Installs the output of `npm pack` in an empty folder. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { buildSync } from 'esbuild';
import { startBroker } from '#features/embed/index.ts';
import { MockAws } from '../support/nodes/mock-aws.ts';
import { copySources, run } from '../support/nodes/packed-package.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { checkEmbedded, checkQueueWorker, checkStandalone, installationFor } from './package-checks.ts';

const root = resolve(import.meta.dirname, '../..');
const maxInstalledBytes = 20_000_000;

describe('the npm tarball', () => {
  test('cannot be packed before `npm ci` has built dist/', () => {
    const copy = copySources();
    const { status, stderr } = spawnSync('npm', ['pack'], { cwd: copy, encoding: 'utf8' });
    assert.notEqual(status, 0);
    assert.match(stderr, /^millrace: there is no package without dist\/: type `npm ci` first/m);
    assert.deepEqual(globSync('*.tgz', { cwd: copy }), []);
    assert.ok(readFileSync(join(copy, 'package.json')).equals(readFileSync(join(root, 'package.json'))));
  });

  test('runs standalone and embedded, installed without a compiler', async () => {
    const installation = installationFor(process.execPath);
    await checkStandalone(installation);
    checkEmbedded(installation);
    checkQueueWorker(installation);
  });

  test('is small, has no sources, and includes types for ESM and CommonJS', () => {
    const { directory } = installationFor(process.execPath);
    const files = globSync('node_modules/**/*', { cwd: directory });
    const bytes = files.reduce((sum, file) => sum + statSync(join(directory, file)).size, 0);
    assert.ok(bytes < maxInstalledBytes, `${bytes} bytes are installed`);
    const sources = files.filter((file) => /^node_modules\/millrace\/.*(?<!\.d)\.ts$/.test(file));
    assert.deepEqual(sources, []);
    const use = `startBroker({ topics: { a: { partitions: 3 } } }).then((broker) => broker.address.length);
      // @ts-expect-error: the types are there, and refuse what is wrong
      startBroker({ topics: 1 });
      import { openQueue } from 'millrace/queue';
      openQueue({ brokers: 'a:1', group: 'g', topics: ['a'] }).then((queue) => queue.read());
      openQueue<{ to: string }>({ brokers: 'a:1', topic: 'a' }).then((queue) => queue.work(({ data }) => data.to));
      // @ts-expect-error: a queue needs a group
      openQueue({ brokers: 'a:1', topics: ['a'] });\n`;
    for (const name of ['use.mts', 'use.cts'])
      writeFileSync(join(directory, name), `import { startBroker } from 'millrace';\n${use}`);
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--lib', 'esnext', '--types', ''];
    run(join(root, 'node_modules/.bin/tsc'), [...options, 'use.mts', 'use.cts'], directory, process.env);
  });

  test("has a queue that works in an application's ES module bundle", async () => {
    const { directory, env } = installationFor(process.execPath);
    await using broker = await startBroker({ topics: ['jobs'] });
    const contents = `import { openQueue } from 'millrace/queue';
      await using queue = await openQueue({ brokers: '${broker.address}', topic: 'jobs', group: 'workers' });
      await queue.add('bundled');
      console.log((await new Promise((resolve) => queue.work(resolve))).data);`;
    const outfile = join(directory, 'bundle.mjs');
    buildSync({ stdin: { contents, resolveDir: directory }, bundle: true, format: 'esm', platform: 'node', outfile });
    assert.equal(run('node', [outfile], directory, env), 'bundled\n');
  });

  test("loads AWS's credential provider", async (t) => {
    const { directory } = installationFor(process.execPath);
    const aws = await MockAws.start(t);
    const words = [join(directory, 'node_modules/.bin/millrace'), 'backup', 'list', '--from', 's3://bucket'];
    const { stdout, stderr } = await runCommand(process.execPath, words, { cwd: directory, env: aws.taskWithRole() });
    assert.deepEqual([stdout + stderr, aws.signers[0]], ['nothing to show\n', 'role-of-container-task token']);
  });

  test('reports the required Node version when imported by an older one', () => {
    const { directory, env } = installationFor(process.execPath);
    const old = "Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '20.1.0' } });";
    writeFileSync(join(directory, 'old.mjs'), `${old}\nawait import('millrace');\n`);
    assert.throws(() => run('node', ['old.mjs'], directory, env), /Error: millrace: Node 24\.\d+ or newer is needed/);
  });
});
