/** Corruption, interruptions, pruning, and the backup command line. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { StoreError } from '#engine/base/object-store.ts';
import { DirectoryStore } from '#engine/buckets/directory-store.ts';
import { BackupDestination, folders } from '#features/backup/format/destination.ts';
import { pinBackup } from '#features/backup/locks.ts';
import { prune } from '#features/backup/prune.ts';
import { Verifier } from '#features/backup/verify.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { Backups, fill } from './backups.ts';
import { client, loginFile, millrace, node } from './node.ts';

const program = join(import.meta.dirname, '../../../bin/millrace.js');
const noRules = { remove: [], unpin: [], isDryRun: false, note: () => {} };
const filesIn = (cwd: string): string[] =>
  globSync('**/*', { cwd }).filter((name) => statSync(join(cwd, name), { throwIfNoEntry: false })?.isFile());

function begin(t: TestContext, line: string) {
  const words = [program, ...line.split(' '), '--server', node.bootstrap, '--command-config', loginFile];
  const child = spawn(process.execPath, words, { stdio: 'ignore' });
  killOnExit(child);
  t.after(() => child.kill('SIGKILL'));
  return child;
}

test('verify finds a changed, shortened or missing object of every kind', async () => {
  await client.admin.createTopic({ name: 'kept', partitions: 1 });
  await fill(client, 'kept', 30);
  const backups = new Backups(client, ['kept']);
  const manifest = await backups.create();
  const { contents } = backups.bucket;
  assert.equal(contents.size, 1 + 3 + 2 * 3);
  for (const [key, { bytes, modifiedMs }] of [...contents]) {
    // A batch's checksum does not cover its leader epoch. Only the start of a segment's manifest is read.
    const places = key.endsWith('manifest') ? [0, Buffer.from(bytes).indexOf('"size":') + 7] : [15, bytes.length >> 1];
    const damages = [...places.map((at) => bytes.with(at, bytes[at]! ^ 1)), bytes.subarray(0, -9), null];
    for (const [index, damaged] of damages.entries()) {
      if (damaged === null) contents.delete(key);
      else contents.set(key, { bytes: damaged, modifiedMs });
      const { faults } = await new Verifier(new BackupDestination(backups.bucket), () => {}).verify(manifest.id);
      assert.equal(faults.length, 1, `${key}, damage ${index}`);
    }
    contents.set(key, { bytes, modifiedMs });
  }
});

test('a backup copies missing objects again, and prune removes nothing if a segment list is corrupt', async () => {
  const backups = new Backups(client, ['kept']);
  const { contents } = backups.bucket;
  const { addedBytes } = await backups.create();
  contents.delete([...contents.keys()].find((key) => key.endsWith('.log'))!);
  const second = await backups.create();
  assert.equal(second.addedBytes, addedBytes);
  contents.set(`parts/${second.topics[0]!.parts[0]}`, { bytes: Buffer.from('nothing'), modifiedMs: 0 });
  assert.equal((await backups.create()).addedBytes, addedBytes);
  assert.match(backups.notes.join(), /is damaged.*does not build on it/);
  const count = contents.size;
  await assert.rejects(prune(backups.place, noRules), /Nothing was removed/);
  assert.equal(contents.size, count);
  assert.deepEqual((await prune(backups.place, { ...noRules, remove: [second.id] })).removed, [second.id]);
});

test('a failure at any bucket write leaves no backup, and prune removes the leftovers', async () => {
  for (let failing = 1; ; failing++) {
    const backups = new Backups(client, ['kept']);
    let putCount = 0;
    // A backup tolerates a failed checkpoint write.
    backups.bucket.fault = (call, key) =>
      call === 'put' && !key.startsWith(folders.checkpoints) && ++putCount === failing ? 'full' : null;
    const error = await backups.create().then(
      () => null,
      (each: Error) => each,
    );
    if (error === null) return assert.ok(failing > 10);
    assert.equal(error.name, 'StoreError');
    await prune(backups.place, noRules);
    assert.deepEqual([...backups.bucket.contents.keys()], []);
  }
});

test('two backups and a prune can safely share a location', async () => {
  const backups = new Backups(client, ['kept']);
  let pruning: ReturnType<typeof prune> | undefined;
  let inner: Promise<unknown> | undefined;
  const outer = await backups.createWhile(async () => {
    const waits = Promise.withResolvers<string>();
    pruning = prune(backups.place, { ...noRules, note: waits.resolve });
    assert.match(await waits.promise, /A backup, restore or verify is in progress/);
    inner = backups.create();
    await until(() => [...backups.bucket.contents.keys()].filter((key) => key.startsWith('locks/use')).length > 1);
  });
  await inner;
  assert.deepEqual([(await pruning!).objectCount, (await pruning!).keptCount], [0, 2]);
  assert.deepEqual(await backups.faults(outer), []);
});

test('kill -9 leaves no partial backup, and prune removes the leftovers', async (t) => {
  const place = join(tempDirFor(t), 'backups');
  await fill(client, 'kept', 2000);
  const child = begin(t, `backup create --to ${place} --topics kept --throttle 20kB --segment-size 5kB`);
  await until(() => existsSync(place) && filesIn(place).filter((name) => name.endsWith('.log')).length > 1);
  child.kill('SIGKILL');
  await once(child, 'close');
  assert.equal(await millrace(`backup list --from ${place}`), 'nothing to show\n');
  assert.match(await millrace(`backup verify --from ${place}`, 1), /has no backup/);
  writeFileSync(join(place, 'segments/saved/unfinished.0123456789abcdef.partial'), '');
  for (const name of filesIn(place)) utimesSync(join(place, name), 0, 0);
  mkdirSync(join(place, 'parts'));
  writeFileSync(join(place, 'parts/notes.txt'), 'not ours');
  assert.match(await millrace(`backup prune --from ${place}`), /^Removed 0 backups and \d+ unused objects/);
  assert.deepEqual(filesIn(place), ['parts/notes.txt']);
});

test('prune rejects a mistyped location without creating it', async (t) => {
  const place = join(tempDirFor(t), 'mistyped');
  assert.match(await millrace(`backup prune --from ${place} --keep-last 1`, 1), /has no backup/);
  assert.ok(!existsSync(place));
});

test('the commands create, list, verify and prune backups, and respect a pin', async (t) => {
  const place = tempDirFor(t);
  const create = async (more = '') =>
    JSON.parse(await millrace(`backup create --to ${place} --topics kept --format json ${more}`)).id as string;
  const ids = [await create(), await create('--full'), await create('--full')];
  const summary = await millrace(`backup create --to ${place} --metrics-file ${place}/backup.prom`);
  assert.match(summary, /^Backup \S+: \d+ topics, \d+ partitions, \d+ groups, [\d.]+ MB\. Copied .* s\.\n$/);
  assert.match(readFileSync(`${place}/backup.prom`, 'utf8'), /success_timestamp_seconds\{.*topics="\*"\} [1-9]/);
  const pinned = { backupId: ids[0]!, clusterId: 'other', topics: ['kept'], createdAtMs: 1 };
  const pin = await pinBackup(new BackupDestination(new DirectoryStore(place)), pinned);
  assert.match(await millrace(`backup list --from ${place}`), new RegExp(`^ID .*\n${ids[0]} .* kept .* ${pin}\n`));
  assert.match(await millrace(`backup list ${ids[1]} --from ${place}`), /\nkept .* 2\.\d\d? MB\n$/);
  const before = filesIn(place);
  const plan = await millrace(`backup prune --from ${place} --keep-last 1 --dry-run`);
  assert.match(
    plan,
    new RegExp(`^Would remove backup ${ids[1]}\nBackup ${ids[0]} is kept.*\n.* 4 unused objects, 2.\\d\\d? MB; 3 kept`),
  );
  assert.deepEqual(filesIn(place), before);
  assert.equal(
    await millrace(`backup prune --from ${place} --keep-last 1`),
    plan.replaceAll('Would remove', 'Removed'),
  );
  assert.equal((await millrace(`backup verify --all --from ${place}`)).match(/is sound/g)?.length, 3);
  assert.match(await millrace(`backup prune --from ${place} --remove ${ids[0]}`, 1), /Cluster other reads backup/);
  assert.match(
    await millrace(`backup prune --from ${place} --keep-within 1s --unpin ${pin} --remove ${ids[0]}`),
    /2 kept/,
  );
  for (const name of filesIn(place).filter((each) => each.endsWith('.log'))) writeFileSync(join(place, name), 'x');
  assert.match(
    await millrace(`backup verify ${ids[2]} --from ${place}`, 1),
    /is DAMAGED: 1 fault\n {2}kept-0, offsets 0 to 2029: /,
  );
});

test('invalid options are rejected with the reason', async () => {
  const errors = {
    '--to x --every soon': /not a duration/,
    '--to x --topics a/b': /not a valid topic name/,
    '--to x --segment-size 5GB': /more than 1\.07 GB/,
    '--to x --metrics 127.0.0.1:1': /--metrics needs --every/,
    '--to ftp://x/y': /ftp:\/\/ is not supported/,
    [`--to ${loginFile}`]: /client\.properties/,
  };
  for (const [line, cause] of Object.entries(errors)) assert.match(await millrace(`backup create ${line}`, 1), cause);
});

test('--every continues after failures, serves metrics, and exits on SIGTERM', async (t) => {
  const [place, [port]] = [tempDirFor(t), await freePorts(1)];
  const child = begin(t, `backup create --to ${place} --topics soon --every 1s --metrics 127.0.0.1:${port}`);
  const isAbove0 = async (name: string) =>
    new RegExp(`^millrace_backup_${name}\\{.*\\} [1-9]`, 'm').test(
      await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(),
    );
  await eventually(() => isAbove0('failures_total'));
  assert.equal(await isAbove0('last_success_timestamp_seconds'), false);
  await client.admin.createTopic({ name: 'soon', partitions: 1 });
  await eventually(() => isAbove0('last_success_timestamp_seconds'));
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'close'), [0, null]);
  assert.deepEqual(
    filesIn(place).filter((name) => name.startsWith('locks')),
    [],
  );
});

test('--every keeps the line breaks of a multi-line error', async (t) => {
  // A server that hangs up makes the command add a line of advice.
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const line = `backup create --to ${tempDirFor(t)} --every 1h --wait 1 --server 127.0.0.1:${(server.address() as AddressInfo).port}`;
  const child = spawn(process.execPath, [program, ...line.split(' ')], { stdio: ['ignore', 'ignore', 'pipe'] });
  killOnExit(child);
  t.after(() => child.kill('SIGKILL'));
  let printed = '';
  child.stderr.on('data', (chunk) => (printed += chunk));
  await until(() => printed.includes('millrace doctor'));
  assert.match(printed, /The backup failed: .*\n`millrace doctor/);
});

test('prune warns but succeeds if it may not list unfinished uploads', async (t) => {
  const backups = new Backups(client, ['kept']);
  await backups.create();
  t.mock.method(backups.bucket, 'unfinishedUploads', () => {
    throw new StoreError('forbidden', 'AccessDenied');
  });
  const notes: string[] = [];
  assert.equal((await prune(backups.place, { ...noRules, note: (text) => notes.push(text) })).keptCount, 1);
  assert.match(notes.join(), /^Warning: .*AccessDenied.*s3:ListBucketMultipartUploads/);
});

test('prune does not touch tiered storage segments in the same bucket', async () => {
  const { bucket, place } = new Backups(client, null);
  const name = `orders-${'A'.repeat(22)}/0/${'0'.repeat(20)}-${'A'.repeat(22)}.log`;
  for (const prefix of ['', 'segments/', folders.segments]) await bucket.put(prefix + name, Uint8Array.of(1));
  await prune(place, noRules);
  assert.deepEqual([...bucket.contents.keys()], [name, `segments/${name}`]);
});
