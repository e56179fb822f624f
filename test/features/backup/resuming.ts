/** A backup resumes where an interrupted one stopped. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { folders } from '#features/backup/format/destination.ts';
import { prune } from '#features/backup/prune.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../../support/samples/seeds.ts';
import { Backups, fill } from './backups.ts';
import { client, loginFile, millrace, node } from './node.ts';

/** Makes the bucket fail after `segmentCount` segments. Returns whether the backup failed. */
async function interrupt(backups: Backups, segmentCount: number, isFull = false): Promise<boolean> {
  let left = segmentCount;
  backups.bucket.fault = (call, key) => (call === 'put' && key.endsWith('.log') && left-- <= 0 ? 'full' : null);
  await backups.create({ isFull }).catch((error: Error) => assert.equal(error.name, 'StoreError', error.stack));
  backups.bucket.fault = () => null;
  return left < 0;
}

test('an encrypted backup resumes after kill -9', async (t) => {
  const home = tempDirFor(t);
  writeFileSync(join(home, 'key'), 'ab'.repeat(32));
  await client.admin.createTopic({ name: 'resumed', partitions: 1 });
  await fill(client, 'resumed', 1500);
  const flags = `${home}/backups --key-file ${home}/key`;
  const line = `backup create --to ${flags} --topics resumed`;
  const slowly = `${line} --throttle 20kB --segment-size 5kB --server ${node.bootstrap} --command-config ${loginFile}`;
  const program = join(import.meta.dirname, '../../../bin/millrace.js');
  const child = spawn(process.execPath, [program, ...slowly.split(' ')], { stdio: 'ignore' });
  killOnExit(child);
  const checkpoints = () => globSync(`${home}/backups/${folders.checkpoints}*`).filter((path) => /-\w{32}$/.test(path));
  await until(() => checkpoints().length > 0);
  child.kill('SIGKILL');
  await once(child, 'close');
  assert.match(await millrace(`backup create --to ${home}/backups --topics resumed`, 1), /are encrypted with key/);
  const [note, json] = (await millrace(`${line} --format json`)).split('\n');
  assert.match(note!, /^Resuming the backup that was interrupted at /);
  const { addedBytes, sizeBytes } = JSON.parse(json!);
  assert.ok(addedBytes < sizeBytes);
  assert.deepEqual(checkpoints(), []);
  await millrace(`backup restore --from ${flags} --topics resumed --as resumed-again`);
  const lines = async (topic: string) => millrace(`consume ${topic} --format json`);
  assert.equal((await lines('resumed-again')).replaceAll('resumed-again', 'resumed'), await lines('resumed'));
});

test('after random interruptions, losses and prunes, a backup equals an uninterrupted one', async (t) => {
  const seed = freshSeed;
  t.diagnostic(`seed ${seed}`);
  const random = new SeededRandom(seed);
  await client.admin.createTopic({ name: 'bumpy', partitions: 1 });
  const backups = new Backups(client, ['bumpy']);
  const { contents } = backups.bucket;
  for (let round = 0; round < scaled(10); round++) {
    const isFull = random.below(4) === 0;
    await fill(client, 'bumpy', 60, `round ${round}`);
    while (random.below(4) > 0 && (await interrupt(backups, 1 + random.below(2), isFull))) {
      const event = random.below(6);
      if (event === 0) await fill(client, 'bumpy', 10);
      if (event === 1) await prune(backups.place, { remove: [], unpin: [], isDryRun: false, note: () => {} });
      if (event === 2) contents.delete([...contents.keys()].findLast((key) => key.endsWith('.log'))!);
    }
    const model = new Backups(client, ['bumpy']);
    const [found, expected] = [
      await backups.read(await backups.create({ isFull })),
      await model.read(await model.create()),
    ];
    assert.ok(found.bytes.equals(expected.bytes));
    assert.equal(found.entry.endOffset, expected.entry.endOffset);
  }
});

test('a resumed backup copies only the remainder, and ignores a corrupt or mismatched checkpoint', async () => {
  const whole = await new Backups(client, ['bumpy']).create();
  const backups = new Backups(client, ['bumpy']);
  const { contents } = backups.bucket;
  const logCount = () => [...contents.keys()].filter((key) => key.endsWith('.log')).length;
  assert.ok((await interrupt(backups, 2)) && (await interrupt(backups, 3)));
  assert.equal((await backups.create()).topics[0]!.segmentCount, logCount());
  assert.ok(await interrupt(backups, 2, true));
  assert.equal((await backups.create()).addedBytes, 0);
  assert.ok((await backups.create({ isFull: true })).addedBytes < whole.addedBytes);
  assert.ok(await interrupt(backups, 2, true));
  const key = [...contents.keys()].find((each) => each.startsWith(folders.checkpoints))!;
  contents.set(key, { bytes: contents.get(key)!.bytes.subarray(0, -9), modifiedMs: 0 });
  assert.equal((await backups.create({ isFull: true })).addedBytes, whole.addedBytes);
  assert.match(backups.notes.at(-1)!, /is damaged: .* the interrupted backup is not resumed/);
  assert.ok(!contents.has(key));
});

test('a transaction that is open at a checkpoint stays open in the resumed backup', async () => {
  await client.admin.createTopic({ name: 'pending', partitions: 3 });
  const identity = await openTransaction(client, 'pending', 'pending');
  await fill(client, 'pending', 60);
  // The partition is partly copied at the first interruption, and fully copied at the second.
  const backups = new Backups(client, ['pending']);
  assert.ok(await interrupt(backups, 1));
  backups.bucket.fault = (call, key) => (call === 'put' && key.startsWith(folders.backups) ? 'full' : null);
  await assert.rejects(backups.create(), { reason: 'full' });
  backups.bucket.fault = () => null;
  const manifest = await backups.create();
  const { entry, committed } = await backups.read(manifest);
  assert.deepEqual([manifest.addedBytes, entry.openTransactions.length, committed.length], [0, 1, 60]);
  const abort = { transactionalId: 'pending', ...identity, committed: false };
  await client.call(apiKey.EndTxn, abort, { coordinatorOf: { transaction: 'pending' }, newestVersion: 4 });
});
