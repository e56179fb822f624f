import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { residentMb } from '#bench/harness/cluster/process-stats.ts';
import { createTopic, readAll } from '../support/clients/calls.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import type { BusyReport } from './many-connections.ts';

const idleCount = Number(process.env.MILLRACE_IDLE_CONNECTIONS ?? 5000);
const busyCount = Number(process.env.MILLRACE_BUSY_CONNECTIONS ?? 500);
const seconds = 4;
const partitions = 8;
/** Covers the socket, its handle and the shard's state. An idle connection has no receive buffer or chunk. */
const maxIdleKb = 32;

test(`a node serves ${idleCount} idle and ${busyCount} busy connections without losing acknowledged records`, async (t) => {
  const node = await startMillrace({ properties: { 'num.io.threads': '2' } }, t);
  await createTopic(node.port, 'busy', partitions);
  const before = await settledMb(node.pid);
  const program = join(import.meta.dirname, './many-connections.ts');
  const args = [node.port, idleCount, busyCount, seconds, 'busy', partitions].map(String);
  const client = spawn(process.execPath, [program, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
  killOnExit(client);
  t.after(() => client.kill('SIGKILL'));
  const lines = createInterface({ input: client.stdout })[Symbol.asyncIterator]();
  const next = async <T>(): Promise<T> => {
    const { value, done } = await lines.next();
    if (done === true) throw new Error('the load client ended');
    return JSON.parse(value) as T;
  };
  assert.deepEqual(await next(), { idle: idleCount });
  const idleKb = (((await settledMb(node.pid)) - before) * 1000) / idleCount;
  client.stdin.write('go\n');
  const { acknowledged, failures, stillServed } = await next<BusyReport>();
  assert.deepEqual(failures.slice(0, 3), []);
  assert.equal(stillServed, idleCount);
  assert.ok(
    acknowledged.every((count) => count > 0),
    'every busy connection got its turn',
  );
  const found = new Map<number, number>();
  for (let partition = 0; partition < partitions; partition++) {
    for (const value of await readAll(node.port, 'busy', partition)) {
      const [connection, number] = String(value).split('/').map(Number) as [number, number];
      assert.equal(number, found.get(connection) ?? 0, 'records of a connection are whole and in order');
      found.set(connection, number + 1);
    }
  }
  acknowledged.forEach((count, connection) => {
    assert.ok((found.get(connection) ?? 0) >= count, `connection ${connection}: ${count} were acknowledged`);
  });
  const total = acknowledged.reduce((sum, count) => sum + count, 0);
  t.diagnostic(
    `${idleKb.toFixed(1)} KB an idle connection; ${total} records by ${busyCount} connections in ${seconds} s`,
  );
  assert.ok(idleKb <= maxIdleKb, `${idleKb} KB for an idle connection`);
});

/** Memory of a process once it has stopped growing. */
async function settledMb(pid: number): Promise<number> {
  let last = residentMb(pid).now;
  for (let looks = 0; looks < 20; looks++) {
    await sleep(200);
    const now = residentMb(pid).now;
    if (Math.abs(now - last) < 0.5) return now;
    last = now;
  }
  return last;
}
