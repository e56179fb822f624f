/** Logs are spread over a running node's log directories, which fail independently. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { type Fault, setFault } from '../support/nodes/fault-files.ts';
import {
  type Millrace,
  type MillraceDidNotServe,
  type MillraceOptions,
  startMillrace,
} from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually } from '../support/nodes/until.ts';
import { bundleFaultyDiskNode } from './bundled.ts';

const faultyNode = await bundleFaultyDiskNode();

function directoriesFor(t: TestContext, count: number): string[] {
  const home = tempDirFor(t, 'millrace-dirs-');
  // The metadata log gets its own directory, because its failure stops the node.
  return ['metadata', ...Array.from({ length: count }, (_, n) => `data${n}`)].map((name) => join(home, name));
}

function start(t: TestContext, directories: readonly string[], options: MillraceOptions = {}): Promise<Millrace> {
  const [metadata, ...data] = directories;
  const properties = { 'log.dirs': data.join(','), 'metadata.log.dir': metadata!, ...options.properties };
  return startMillrace({ ...options, properties }, t);
}

function logsIn(directory: string, topic: string): number[] {
  const names = readdirSync(directory).filter((name) => name.startsWith(`${topic}-`));
  return names.map((name) => Number(name.slice(topic.length + 1))).sort((a, b) => a - b);
}

async function produceToAll(client: NodeClient, topic: string, partitions: number): Promise<number[]> {
  const codes: number[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    codes.push((await client.produce(topic, partition)).errorCode);
  }
  return codes;
}

test('new logs go to the directory with the fewest, across topics, shards and restarts', async (t) => {
  const directories = directoriesFor(t, 3);
  const data = directories.slice(1);
  const node = await start(t, directories);
  const client = await NodeClient.connect(node.port, t);
  const counts = () => data.map((directory) => logsIn(directory, 'a').length + logsIn(directory, 'b').length);
  await client.createTopic('a', 7);
  assert.deepEqual(await produceToAll(client, 'a', 7), new Array(7).fill(0));
  assert.deepEqual(counts().sort(), [2, 2, 3]);
  await node.stop();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  await again.createTopic('b', 5);
  assert.deepEqual(await produceToAll(again, 'b', 5), new Array(5).fill(0));
  assert.deepEqual(counts(), [4, 4, 4]);
  // Sizes are also reported for logs that have not been opened since startup.
  const described = (await again.logDirs()).flatMap(({ topics }) => topics.filter(({ name }) => name === 'a'));
  const sizes = described.flatMap(({ partitions }) => partitions.map(({ partitionSize }) => partitionSize));
  assert.equal(sizes.length, 7);
  assert.ok(sizes.every((size) => size > 0n));
  for (let partition = 0; partition < 7; partition++) assert.equal((await again.read('a', partition)).length, 1);
});

for (const [fault, configs] of [
  ['write', {}],
  ['sync', { 'flush.messages': '1' }],
] as [Fault, Record<string, string>][]) {
  test(`a failed ${fault} takes only its log directory offline, until the next restart`, async (t) => {
    const directories = directoriesFor(t, 2);
    const [, broken, healthy] = directories;
    const node = await start(t, directories, { program: faultyNode });
    const client = await NodeClient.connect(node.port, t);
    await client.createTopic('t', 4, { configs: configs });
    assert.deepEqual(await produceToAll(client, 't', 4), [0, 0, 0, 0]);
    const inBroken = logsIn(broken!, 't');
    const inHealthy = logsIn(healthy!, 't');
    assert.equal(inBroken.length, 2);
    setFault(broken!, fault, true);
    const { errorCode: refused } = await client.produce('t', inBroken[0]!);
    assert.equal(refused, errorCode.KAFKA_STORAGE_ERROR);
    setFault(broken!, fault, false);
    // The other partition has had no write since the fault, but fails with its directory.
    const after = await produceToAll(client, 't', 4);
    for (const partition of inBroken) assert.equal(after[partition], errorCode.KAFKA_STORAGE_ERROR);
    for (const partition of inHealthy) assert.equal(after[partition], 0);
    for (const partition of inBroken)
      assert.equal(await client.fetchError('t', partition), errorCode.KAFKA_STORAGE_ERROR);
    const described = await client.logDirs();
    const codes = new Map(described.map(({ logDir, errorCode: code }) => [logDir, code]));
    assert.equal(codes.get(broken!), errorCode.KAFKA_STORAGE_ERROR);
    assert.equal(codes.get(healthy!), 0);
    const said = () => node.lines.filter((line) => line.includes('log directory is offline'));
    await eventually(() => said().length > 0, 'the line has come');
    assert.equal(said().length, 1);
    // New logs go to the remaining directory.
    await client.createTopic('later', 2);
    assert.deepEqual(await produceToAll(client, 'later', 2), [0, 0]);
    assert.equal(logsIn(healthy!, 'later').length, 2);
    await node.stop();
    assert.equal(existsSync(join(healthy!, '.kafka_cleanshutdown')), true);
    assert.equal(existsSync(join(broken!, '.kafka_cleanshutdown')), false);
    await node.restart();
    const again = await NodeClient.connect(node.port, t);
    for (const partition of inBroken) {
      const records = await again.read('t', partition);
      // A rejected batch whose sync failed may or may not survive. Acknowledged batches must.
      assert.ok(records.length >= 1 && records.length <= (fault === 'sync' ? 2 : 1));
    }
    assert.deepEqual(await produceToAll(again, 't', 4), [0, 0, 0, 0]);
  });
}

test('a full directory rejects writes, loses no acknowledged record, and recovers when space is freed', async (t) => {
  const directories = directoriesFor(t, 2);
  const full = directories[1];
  mkdirSync(full!, { recursive: true });
  const mounted = await runCommand('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', full!]).catch(() => null);
  // Without permission to mount, the test injects write failures instead.
  const isMounted = mounted?.code === 0;
  if (!isMounted) t.diagnostic('no file system can be mounted here: the full disk is an injected one');
  try {
    await fillUp(t, directories, isMounted);
  } finally {
    // Unmount lazily, because the node may still be running.
    if (isMounted) await runCommand('umount', ['-l', full!]);
  }
});

async function fillUp(t: TestContext, directories: readonly string[], isMounted: boolean): Promise<void> {
  const [, full, healthy] = directories;
  const node = await start(t, directories, isMounted ? {} : { program: faultyNode });
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 2);
  assert.deepEqual(await produceToAll(client, 't', 2), [0, 0]);
  const [inFull] = logsIn(full!, 't');
  const [inHealthy] = logsIn(healthy!, 't');
  let acknowledged = 1;
  for (;;) {
    const response = await client.produce('t', inFull!, { valueBytes: 50_000 });
    if (response.errorCode !== 0) {
      assert.equal(response.errorCode, errorCode.KAFKA_STORAGE_ERROR);
      break;
    }
    acknowledged += 1;
    if (!isMounted && acknowledged === 10) setFault(full!, 'write', true);
    assert.ok(acknowledged < 100, 'the file system never filled up');
  }
  assert.equal((await client.produce('t', inHealthy!)).errorCode, 0);
  await node.stop();
  if (isMounted) await runCommand('mount', ['-o', 'remount,size=4m', full!]);
  else setFault(full!, 'write', false);
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.equal((await again.read('t', inFull!)).length, acknowledged);
  assert.deepEqual(await produceToAll(again, 't', 2), [0, 0]);
  await node.stop();
}

test('an unmounted disk is not treated as a new directory, and the node starts once its replacement is formatted', async (t) => {
  const directories = directoriesFor(t, 2);
  const [, , away] = directories as [string, string, string];
  const node = await start(t, directories);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 4);
  assert.deepEqual(await produceToAll(client, 't', 4), [0, 0, 0, 0]);
  const [inAway] = logsIn(away, 't');
  await node.stop();
  renameSync(away, `${away}.unmounted`);
  mkdirSync(away);
  const { ended } = await node.restart().then(
    () => assert.fail('it serves without the disk'),
    (error: MillraceDidNotServe) => error,
  );
  assert.equal(ended.code, 1);
  assert.match(
    ended.stderr,
    /^millrace: No `meta\.properties` found in [^\n]+ a log directory that this broker had is missing [^\n]+\n$/,
  );
  assert.ok(ended.stderr.includes(`found in ${away},`), ended.stderr);
  assert.deepEqual(logsIn(away, 't'), []);

  rmSync(away, { recursive: true });
  renameSync(`${away}.unmounted`, away);
  await node.restart();
  const whole = await NodeClient.connect(node.port, t);
  for (let partition = 0; partition < 4; partition++) assert.equal((await whole.read('t', partition)).length, 1);
  await node.stop();

  rmSync(away, { recursive: true });
  const [command] = /bin\/kafka-storage\.sh format .*$/m.exec(ended.stderr)!;
  const typed = await runCommand('sh', ['-c', command], { cwd: join(import.meta.dirname, '../..') });
  assert.equal(typed.code, 0, typed.stderr);
  await node.restart();
  const replaced = await NodeClient.connect(node.port, t);
  // The controller must first learn the directory of the new log.
  await eventually(async () => (await replaced.produce('t', inAway!)).errorCode === 0, 'the new disk takes records');
  await node.stop();
});

test('a directory that cannot be read at start is offline; its logs are not recreated elsewhere', async (t) => {
  const directories = directoriesFor(t, 2);
  const [, gone, healthy] = directories;
  const node = await start(t, directories);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('t', 2);
  assert.deepEqual(await produceToAll(client, 't', 2), [0, 0]);
  const [inGone] = logsIn(gone!, 't');
  await node.stop();
  await runCommand('mv', [gone!, `${gone!}.aside`]);
  await runCommand('touch', [gone!]);
  await node.restart();
  const without = await NodeClient.connect(node.port, t);
  const codes = await produceToAll(without, 't', 2);
  assert.equal(codes[inGone!], errorCode.KAFKA_STORAGE_ERROR);
  assert.equal(codes[1 - inGone!], 0);
  await without.createTopic('later', 2);
  assert.deepEqual(await produceToAll(without, 'later', 2), [0, 0]);
  assert.deepEqual(logsIn(healthy!, 'later'), [0, 1]);
  await node.stop();
  await runCommand('rm', [gone!]);
  await runCommand('mv', [`${gone!}.aside`, gone!]);
  await node.restart();
  const whole = await NodeClient.connect(node.port, t);
  await eventually(async () => (await whole.read('t', inGone!)).length === 1 && true, 'the log is back');
});
