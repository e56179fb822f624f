/** Tests the lease on a real node. test/unit/features/common/lease covers expiry and races on a simulated clock. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { assertExclusive, withLease } from './lease-checks.ts';

const cluster = await TestCluster.start([{ id: 1 }], { after });
const bootstrap = cluster.bootstrap();
const millrace = new InProcessCli(bootstrap);

test('concurrent commands get the lease one at a time', () => assertExclusive(bootstrap));

test('status shows the lease holder, and no node command starts while the lease is held', async () => {
  await withLease(bootstrap, async () => {
    assert.match(
      await millrace.run('status'),
      new RegExp(`is held by \`millrace test\` \\(process ${process.pid} on `),
    );
    for (const command of ['add 1', 'drain 1', `replace ${cluster.node(1).file}`, 'restart 1']) {
      assert.match(await millrace.run(`node ${command} --timeout 0`, 1), /^Gave up .* `millrace test` .* holds it/);
    }
  });
  assert.equal(JSON.parse(await millrace.run('status --format json')).lease, null);
});

test('the lease survives a restart of the only node, and a waiting command keeps waiting', async () => {
  let waiting: ReturnType<InProcessCli['begin']> | undefined;
  await withLease(bootstrap, async (lease) => {
    waiting = millrace.begin('node add 1 --no-balance');
    await until(() => waiting!.printed.text.includes('holds it'), 'the second command waits');
    await cluster.node(1).stop();
    await cluster.node(1).start();
    await lease.confirm();
    assert.doesNotMatch(waiting.printed.text, /is online/);
  });
  assert.equal(await waiting!.ended, 0, waiting!.printed.text);
});

for (const signal of ['SIGINT', 'SIGHUP'] as const) {
  test(`a second restart waits for the first, which starts its node again after ${signal}`, async (t) => {
    const [log, go] = ['log', 'go'].map((name) => join(tempDirFor(t), name));
    const stopWith = `--stop-with 'echo stop >> ${log}; until test -e ${go}; do sleep 0.05; done'`;
    const restart = `node restart 1 --force ${stopWith} --start-with 'echo start >> ${log}'`;
    const first = millrace.begin(restart);
    await until(() => existsSync(log), 'the first command stops its node');
    const second = millrace.begin(restart);
    await until(() => second.printed.text.includes('`millrace node restart 1`'), 'the second command waits');
    process.emit(signal, signal);
    writeFileSync(go, '');
    assert.deepEqual([await first.ended, await second.ended], [1, 1]);
    assert.match(first.printed.text, /Node 1 will be restarted before the command exits/);
    assert.equal(readFileSync(log, 'utf8'), 'stop\nstart\n');
  });
}
