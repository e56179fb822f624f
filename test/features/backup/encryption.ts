/** The commands with `--key-file`. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { fill } from './backups.ts';
import { client, millrace } from './node.ts';

test('encrypted backups are incremental, and are verified, restored to a point in time and pruned', async (t) => {
  const home = tempDirFor(t);
  const [place, key] = [join(home, 'backups'), randomBytes(32)];
  const keyFlag = (name: string, content: string): string => {
    writeFileSync(join(home, name), content);
    return `--key-file ${join(home, name)}`;
  };
  const right = keyFlag('right', `\ufeff${key.toString('base64')} \r\n`);
  const create = async () =>
    JSON.parse(await millrace(`backup create --to ${place} --topics vault ${right} --format json`));
  await client.admin.createTopic({ name: 'vault', partitions: 1 });
  await fill(client, 'vault', 200, 'classified');
  const first = await create();
  await fill(client, 'vault', 10, 'classified', 200);
  const atMs = Date.now() + 1;
  await until(() => Date.now() > atMs);
  await fill(client, 'vault', 10, 'classified', 210);
  const second = await create();
  assert.equal(second.addedBytes, second.sizeBytes - first.sizeBytes);
  const files = () =>
    globSync(`${place}/**/*`)
      .filter((path) => statSync(path).isFile())
      .sort();
  for (const path of files())
    assert.doesNotMatch(readFileSync(path, 'latin1'), /classified|vault|millrace-backup/, path);

  const before = files();
  const wrong = keyFlag('wrong', randomBytes(32).toString('hex'));
  for (const command of [
    'create --to',
    'create --every 1h --to',
    'list --from',
    'verify --from',
    'prune --keep-last 1 --from',
    'restore --from',
  ]) {
    assert.match(await millrace(`backup ${command} ${place}`, 1), /encrypted with key \w{16}; pass --key-file/);
    assert.match(await millrace(`backup ${command} ${place} ${wrong}`, 1), /; the key file holds key \w{16}/);
  }
  assert.deepEqual(files(), before);
  assert.match(
    await millrace(`backup list --from ${place} ${keyFlag('weak', 'hunter2')}`, 1),
    /^(?!.*hunter2).*32 random/,
  );
  assert.match(await millrace(`backup list --from ${place} --key-file ${home}/absent`, 1), /absent" cannot be read/);
  await millrace(`backup create --to ${home}/plain --topics vault`);
  assert.match(await millrace(`backup create --to ${home}/plain ${right}`, 1), /are not encrypted/);

  const from = `--from ${place} ${keyFlag('hex', `${key.toString('hex')}\n`)}`;
  await millrace(`backup restore ${from} --topics vault --as vault-then --at ${new Date(atMs).toISOString()}`);
  assert.equal((await millrace('consume vault-then')).match(/^classified/gm)?.length, 210);
  assert.match(await millrace(`backup prune ${from} --keep-last 1`), /Removed 1 backup/);
  assert.match(await millrace(`backup verify ${from}`), /is sound: 2 segments/);

  for (const path of files()) {
    const bytes = readFileSync(path);
    for (const damaged of [bytes.with(60, bytes[60]! ^ 1), bytes.subarray(0, -9)]) {
      writeFileSync(path, damaged);
      assert.match(await millrace(`backup verify ${from}`, 1), /is damaged: .* fails authentication/, path);
    }
    writeFileSync(path, bytes);
  }
  const log = files().find((path) => path.endsWith('.log'))!;
  writeFileSync(log, readFileSync(log).with(60, readFileSync(log)[60]! ^ 1));
  assert.match(await millrace(`backup restore ${from} --topics vault --as vault-bad`, 1), /fails authentication/);
  await client.admin.deleteTopic('vault-bad').catch((error: Error) => assert.match(error.message, /vault-bad/));
});
