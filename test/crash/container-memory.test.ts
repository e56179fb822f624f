/** A node stays within its container's memory limit, however much memory the machine has. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { NodeClient } from '../support/clients/calls.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';

const limitBytes = 300 * 1024 * 1024;

/**
 * Runs a command in a mount namespace whose fake /sys/fs/cgroup shows a memory limit. No real cgroup is touched, so the
 * test measures memory use instead.
 */
const asLimited = `
mount -t tmpfs tmpfs /sys/fs/cgroup
own=$(sed -n 's/^[0-9]*:memory:\\|^0:://p' /proc/self/cgroup | head -n 1)
for group in "memory$own" memory "$own" .; do
  mkdir -p "/sys/fs/cgroup/$group"
  for file in memory.limit_in_bytes memory.soft_limit_in_bytes memory.max memory.high; do
    echo ${limitBytes} > "/sys/fs/cgroup/$group/$file"
  done
done
exec "$@"`;
const limited = ['unshare', '--mount', 'sh', '-c', asLimited, 'sh'] as const;

/** A Produce request of 1 MB that lacks its last byte. */
function unfinishedRequest(): Buffer {
  const request = Buffer.alloc(1_000_000);
  request.writeInt32BE(request.length - 4, 0);
  // API key 0, version 9, and a null client ID.
  request.writeInt16BE(9, 6);
  request.writeInt16BE(-1, 12);
  return request.subarray(0, -1);
}

async function beginProducing(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  // The node may close this connection, because it holds memory that others are waiting for.
  socket.on('error', () => {});
  await once(socket, 'connect');
  await new Promise((written) => socket.write(unfinishedRequest(), written));
  return socket;
}

async function canLimitMemory(): Promise<boolean> {
  const [program, ...args] = limited;
  const request = 'process.stdout.write(String(process.constrainedMemory()))';
  const tried = await runCommand(program, [...args, process.execPath, '-e', request]).catch(() => null);
  return tried?.stdout === String(limitBytes);
}

test('a node logs that its container has memory for fewer shards than its cores or its settings ask for', async (t) => {
  if (!(await canLimitMemory())) return void skipForWant(t, 'a system that lets us mount file systems');
  const loggedWith = async (properties: Record<string, string>) => {
    const without = ['num.io.threads', 'millrace.shards.max', 'millrace.shards.min'].filter(
      (key) => !(key in properties),
    );
    const node = await startMillrace({ behind: limited, properties, without }, t);
    await node.stop();
    return node.lines
      .filter((line) => line.includes('add memory'))
      .map((line) => JSON.parse(line))
      .map(({ level, shards, fit, withEnoughMemory }) => [level, shards, fit ?? withEnoughMemory]);
  };
  assert.deepEqual(await loggedWith({ 'millrace.cores': '8' }), [['info', 1, 7]]);
  assert.deepEqual(await loggedWith({ 'millrace.cores': '8', 'millrace.shards.min': '2' }), [['warn', 2, 1]]);
  assert.deepEqual(await loggedWith({ 'millrace.cores': '2' }), []);
});

test('a node stays within a 300 MB container limit with 300 slow producers', async (t) => {
  if (!(await canLimitMemory())) return void skipForWant(t, 'a system that lets us mount file systems');
  const node = await startMillrace({ behind: limited }, t);
  const producers = await Promise.all(Array.from({ length: 300 }, () => beginProducing(node.port)));
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('other', 1);
  assert.equal((await client.produce('other', 0)).errorCode, 0);
  // File-backed pages do not count, because the kernel reclaims them before it kills a process.
  const usedKb = Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${node.pid}/status`, 'utf8'))?.[1]);
  assert.ok(usedKb > 0 && usedKb * 1024 < limitBytes, `${usedKb} KB`);
  for (const producer of producers) producer.destroy();
  await node.stop();
});
