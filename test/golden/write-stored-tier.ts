/**
 * Writes a tier and a backup of a release: `node test/golden/write-stored-tier.ts COMMIT CHECKOUT`, where CHECKOUT is a
 * work tree of that commit after `npm ci`. With a COMMIT such as `encrypted-1`, it writes only a backup, with
 * `storedKey`. Needs tar.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce } from '../support/nodes/tiered-topic.ts';
import { storedKey, storedTierFolder, storedTierProperties, storedValues, tieredCount } from './stored-tier.ts';

const [commit, checkout] = process.argv.slice(2) as [string, string];
const home = makeTempDir('millrace-stored-');
for (const folder of [join(home, 'tier'), join(home, 'backup'), storedTierFolder])
  mkdirSync(folder, { recursive: true });
const isEncrypted = commit.startsWith('encrypted-');
if (isEncrypted) {
  process.env.MILLRACE_BACKUP_KEY_FILE = join(home, 'key');
  writeFileSync(join(home, 'key'), storedKey);
}
const program = join(resolve(checkout), 'bin/millrace.js');
const node = await startMillrace({ program, directory: join(home, 'data'), properties: storedTierProperties(home) });
{
  await using client = await connect({ bootstrap: node.bootstrap });
  await using producer = client.producer();
  await client.admin.createTopic({ name: 'orders', partitions: 1, configs: tieredAtOnce });
  const topic = new TieredTopic(client, 'orders', home);
  // The second backup shares the segments of the first.
  for (const end of [tieredCount / 2, tieredCount, storedValues.length]) {
    if (end > tieredCount) await topic.set({ 'local.retention.ms': '-2' });
    await Promise.all(
      storedValues.slice(topic.writtenCount, end).map((value) => producer.send({ topic: 'orders', value })),
    );
    topic.writtenCount = end;
    if (end <= tieredCount) await topic.untilOnlyRemote();
    await setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: end - 1, metadata: '' }]);
    execFileSync(process.execPath, [program, 'backup', 'create', '--to', join(home, 'backup'), '-s', node.bootstrap]);
  }
}
await node.stop();
const folders = isEncrypted ? ['backup'] : ['data', 'tier', 'backup'];
execFileSync('tar', ['-czSf', join(storedTierFolder, `${commit}.tar.gz`), '-C', home, ...folders]);
removeTempDir(home);
process.exit(0);
