/** Backups and restores by someone who passes no option, between a cluster that has ACLs and one that has none. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import { type Client, connect } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { deniedTopics } from '#client/listing.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';
import { fill } from './backups.ts';
import { Writer } from './restore/model/writers.ts';

async function ownConfigs(client: Client, name: string): Promise<Record<string, string | null>> {
  const [all] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
  const own = all!.filter((each) => each.configSource === configSource.topic);
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}

test('with default options', async (t) => {
  const home = tempDirFor(t);
  const [place, metrics, logs] = [join(home, 'backups'), join(home, 'backup.prom'), join(home, 'logs')];
  mkdirSync(logs);
  chmodSync(logs, 0o755);
  const properties = {
    'log.dirs': logs,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
    'log.retention.hours': '-1',
    'log.cleanup.policy': 'compact,delete',
  };
  const original = await startMillrace({ properties }, t);
  await using client = await connect({ bootstrap: original.bootstrap });
  const millrace = new InProcessCli(original.bootstrap);
  for (const name of ['payments', 'clicks']) {
    await client.admin.createTopic({ name, partitions: 1 });
    await fill(client, name, 1);
  }
  const oldProducerId = (await Writer.start(client)).identity.producerId;
  const create = (status: number) => millrace.run(`backup create --to ${place} --metrics-file ${metrics}`, status);
  await create(0);
  const [{ id }] = JSON.parse(await millrace.run(`backup list --from ${place} --format json`));

  await t.test('other users can read neither a log directory nor a backup, but the group can', () => {
    writeFileSync(join(home, 'usual'), '');
    const ofGroup = statSync(join(home, 'usual')).mode & 0o040;
    for (const root of [logs, place]) {
      const paths = ['.', ...readdirSync(root, { recursive: true, encoding: 'utf8' })];
      assert.ok(paths.some((path) => path.endsWith('.log')));
      const isWrong = (path: string) => {
        const found = statSync(join(root, path), { throwIfNoEntry: false });
        return found !== undefined && !found.isSocket() && (found.mode & 0o047) !== ofGroup;
      };
      // SQLite creates the lock file, which stays empty.
      assert.deepEqual(paths.filter((path) => path !== '.lock').filter(isWrong), []);
    }
  });

  await t.test('a topic that is restored into the same cluster gets no configs of its own', async () => {
    await millrace.run(`backup restore --from ${place} --topics clicks --as clicks-old`);
    assert.deepEqual(await ownConfigs(client, 'clicks-old'), {});
  });

  await t.test("a backup fails if another user's ACL hides a topic, and the complete one stays", async () => {
    await createAcls(client, [acl('allow User:shop Write Topic pay…')]);
    await until(async () => (await deniedTopics(client, ['payments'])).length > 0);
    const before = readFileSync(metrics, 'utf8');
    assert.match(await create(1), /^Incomplete: these topics are left out.*: payments$/m);
    assert.equal(readFileSync(metrics, 'utf8'), before);
    assert.match(await millrace.run(`backup verify --from ${place}`, 1), /is INCOMPLETE.*\n.*payments\n$/);
    assert.match(await millrace.run(`backup prune --from ${place} --keep-last 1`), /Removed 0 backups/);
  });

  await t.test('an export fails if an ACL hides a topic', async () => {
    assert.match(await millrace.run('export', 1), /ACLs may hide topics/);
    await millrace.run('export --only acls');
  });

  const replacement = await startMillrace({ properties: { 'log.retention.bytes': '1000000' } }, t);
  await using other = await connect({ bootstrap: replacement.bootstrap });
  const restore = (more: string, status = 0) =>
    new InProcessCli(replacement.bootstrap).run(`backup restore --from ${place} ${more}`, status);

  await t.test("a new cluster does not use the old one's producer IDs, even before the restore", async () => {
    assert.ok((await Writer.start(other)).identity.producerId > oldProducerId + 1000n);
  });

  await t.test('a restore that would lack a topic or the ACLs is refused', async () => {
    const printed = await restore('', 1);
    assert.match(printed, new RegExp(`^Difference: Backup \\S+ is incomplete: .*payments.*--backup ${id}`, 'm'));
    assert.match(printed, /^Difference: The cluster has no authorizer/m);
    assert.equal(await other.admin.findTopic('clicks'), null);
  });

  await t.test('a restored topic keeps the retention and compaction that it had from its brokers', async () => {
    await restore(`--backup ${id}`);
    const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1', 'retention.bytes': '-1' };
    assert.deepEqual(await ownConfigs(other, 'payments'), configs);
  });
});
