/** The npm package on other Node releases, beside Apache Kafka, and installed from the repository URL. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { nodeRelease, nodeReleases } from '#tools/test/node-release.ts';
import { startApacheKafka } from '../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { installPackage } from '../support/nodes/packed-package.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { checkEmbedded, checkQueueWorker, checkStandalone, installationFor } from './package-checks.ts';

const root = resolve(import.meta.dirname, '../..');

describe('the npm tarball', () => {
  for (const major of Object.keys(nodeReleases).map(Number) as (keyof typeof nodeReleases)[]) {
    // ./package.test.ts checks the running release.
    if (process.versions.node.startsWith(`${major}.`)) continue;
    test(`runs standalone and embedded on Node ${major}, installed without a compiler`, async () => {
      const installation = installationFor(nodeRelease(major));
      await checkStandalone(installation);
      checkEmbedded(installation);
      checkQueueWorker(installation);
    });
  }

  test('measures its own broker against Apache Kafka with `millrace bench`', async (t) => {
    if (!requireApacheKafka(t)) return;
    const { directory, env } = installationFor(process.execPath);
    const apache = await startApacheKafka({ properties: { 'log.segment.delete.delay.ms': '0' } });
    t.after(() => apache.kill());
    const words = `bench --against ${apache.bootstrap} --seconds 0.1 --rounds 1 --warm-up 0 --max-disk 50MB --out run`;
    // `run` would block, but this process must keep reading Apache Kafka's output.
    const options = { cwd: directory, env: { PATH: env.PATH! } };
    const { code, stdout, stderr } = await runCommand('node_modules/.bin/millrace', words.split(' '), options);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /^ +Millrace +127\.0\.0\.1:\d+ +ratio/m);
    assert.match(stdout, /^Latency at 90%[\s\S]*^[1-9][\d,]* records checked: 0 lost, 0 duplicated$/m);
    assert.match(readFileSync(join(directory, 'run.html'), 'utf8'), /<svg/);
    const small = `${words.replace('bench', 'bench fleet')} --nodes 1 --topics 2 --partitions 2 --rate 200`;
    const fleet = await runCommand('node_modules/.bin/millrace', small.split(' '), options);
    assert.equal(fleet.code, 0, fleet.stdout + fleet.stderr);
    assert.match(fleet.stdout, /^Fleet at 200 records[\s\S]*^ {2}p99 \(ms\) .*× +inconclusive$/m);
    const steps = 'bench scaling --shards 1,2 --nodes 1 --partitions 2 --seconds 0.1 --rounds 1 --warm-up 0 --no-out';
    const scaling = await runCommand('node_modules/.bin/millrace', steps.split(' '), options);
    assert.equal(scaling.code, 0, scaling.stdout + scaling.stderr);
    assert.match(scaling.stdout, /over shards\n.*\n +Millrace +1 .*\n +Millrace +2 /);
  });
});

test('installing from the repository URL also yields a broker', async () => {
  await checkStandalone(installPackage(`git+file://${root}`, process.execPath));
});
