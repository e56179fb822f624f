/** Data compatibility: tiered data and backups from every release open without loss. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { storedKey, storedTierFolder, storedTierProperties, storedValues, tieredCount } from './stored-tier.ts';

async function assertComplete(bootstrap: string, localStartOffset: number): Promise<void> {
  await using client = await connect({ bootstrap });
  await using reader = client.reader({ partitions: [{ topic: 'orders', partition: 0, from: 0 }], outOfRange: null });
  const values: string[] = [];
  await until(async () => {
    for (const { value } of await reader.read()) values.push(new TextDecoder().decode(value!));
    return values.length >= storedValues.length;
  });
  assert.deepEqual(values, storedValues);
  const [{ offset }] = await client.admin.offsets([{ topic: 'orders', partition: 0, at: 'earliest-local' }]);
  assert.equal(offset, localStartOffset);
  assert.match(await new InProcessCli(bootstrap).run('group describe billing'), /orders +0 +59 /);
}

for (const release of ['f2bcebd7', '05d2930f', 'a2cd0355', '48777d56', '1c8325e0', 'bef9a4cc', '16b8613b']) {
  test(`the tier and the backup of release ${release} have every record and offset`, async (t) => {
    const home = tempDirFor(t);
    execFileSync('tar', ['-xzf', join(storedTierFolder, `${release}.tar.gz`), '-C', home]);
    const [old, fresh] = await Promise.all([
      startMillrace({ directory: join(home, 'data'), properties: storedTierProperties(home) }, t),
      startMillrace(
        { properties: { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' } },
        t,
      ),
    ]);
    await assertComplete(old.bootstrap, tieredCount);
    await new InProcessCli(fresh.bootstrap).run(`backup restore --from ${join(home, 'backup')}`);
    await assertComplete(fresh.bootstrap, 0);
  });
}

test('a backup in version 1 of the encryption format has every record and offset', async (t) => {
  const home = tempDirFor(t);
  execFileSync('tar', ['-xzf', join(storedTierFolder, 'encrypted-1.tar.gz'), '-C', home]);
  writeFileSync(join(home, 'key'), storedKey);
  const properties = { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' };
  const { bootstrap } = await startMillrace({ properties }, t);
  await new InProcessCli(bootstrap).run(`backup restore --from ${home}/backup --key-file ${home}/key`);
  await assertComplete(bootstrap, 0);
});
