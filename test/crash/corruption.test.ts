/** Bits are flipped in the files of two running nodes. */
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { tryCreateTopic } from '../support/clients/calls.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { scrape } from '../support/nodes/read-metrics.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { scrubBroker } from '../support/nodes/scrub.ts';
import { eventually, until } from '../support/nodes/until.ts';

const launcher = join(import.meta.dirname, '../../bin/millrace.js');

function flip(path: string, position: number, bit: number): void {
  const file = openSync(path, 'r+');
  writeSync(file, Uint8Array.of(readFileSync(path)[position]! ^ (1 << bit)), 0, 1, position);
  closeSync(file);
}

test('corruption of real files', async (t) => {
  const [metricsPort] = await freePorts(1);
  const patient = { 'broker.session.timeout.ms': '120000', 'millrace.host.silence.ms': '0' };
  const properties = { ...patient, 'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}` };
  const cluster = await TestCluster.start(
    [
      { id: 1, properties },
      { id: 2, roles: 'broker', properties: patient },
    ],
    t,
  );
  const options = { replicas: [[1, 2]], configs: { 'min.insync.replicas': '2' } };
  await eventually(() => tryCreateTopic(cluster.portOf(1), 'orders', 1, options));
  const producer = retryingProducer(cluster.nodes, 'orders', 0);
  for (let count = 0; count < 10; count++) await producer.send();
  producer.close();
  const pathOf = (id: number) => join(cluster.node(id).directory, 'orders-0', `${'0'.repeat(20)}.log`);
  const intact = new Uint8Array(readFileSync(pathOf(1)));
  const batches = splitBatches(intact);
  const at = batches[5]!.byteOffset;
  const millrace = (line: string) =>
    runCommand(process.execPath, [launcher, ...line.split(' '), '--server', cluster.bootstrap(1)], {
      timeoutMs: 120_000,
    });

  await t.test('logs that were never scrubbed are not reported as healthy', async () => {
    const { stdout } = await millrace('scrub status');
    assert.match(stdout, /has not completed a scrub/);
    assert.doesNotMatch(stdout, /No corruption/);
  });

  await t.test('any corrupt batch header byte is found and repaired, on leader and follower', async () => {
    for (let byte = 0; byte < batchHeaderBytes; byte++) {
      for (const id of [1, 2]) {
        flip(pathOf(id), at + byte, (byte + id) % 8);
        assert.deepEqual(
          await scrubBroker(cluster.portOf(id)),
          ['orders-0 5-5 repaired'],
          `byte ${byte} on node ${id}`,
        );
        assert.ok(readFileSync(pathOf(id)).equals(intact), `byte ${byte} on node ${id}`);
      }
    }
    assert.equal((await scrape(metricsPort!)).sum('millrace_repaired_ranges_total'), batchHeaderBytes);
  });

  await t.test('a record without an intact replica is reported by scrub, status, doctor and the metrics', async () => {
    for (const id of [1, 2]) flip(pathOf(id), at + batchHeaderBytes + 2, 0);
    const command = 'scrub accept-loss orders --partition 0 --offsets 5-5';
    const scrubbed = await millrace('scrub');
    assert.equal(scrubbed.code, 1);
    for (const { stdout, stderr } of [scrubbed, await millrace('status'), await millrace('doctor')]) {
      assert.ok((stdout + stderr).includes(command), stdout + stderr);
    }
    await until(async () => (await scrape(metricsPort!)).sum('millrace_unrepaired_ranges') === 1);
    await until(() => /"orders-0","firstOffset":5,"lastOffset":5.*are lost/.test(cluster.node(1).running.output()));
    assert.match((await millrace(command.replace('5-5', '6-9'))).stderr, /nothing was discarded/);
    const accepted = await millrace(command);
    assert.equal(accepted.code, 0, accepted.stdout + accepted.stderr);
    for (const id of [1, 2]) {
      assert.deepEqual(splitBatches(new Uint8Array(readFileSync(pathOf(id)))).toSpliced(5, 1), batches.toSpliced(5, 1));
    }
    assert.equal((await millrace('consume orders')).stdout.trim().split('\n').length, batches.length - 1);
    assert.match((await millrace('scrub --topic orders')).stdout, /No corruption was found/);
  });
});
