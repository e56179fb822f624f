/** Tests the mirror commands when ACLs hide topics and groups. */
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { commitOffsets } from '#client/groups.ts';
import { deniedTopics } from '#client/listing.ts';
import { withRetries } from '#client/with-retries.ts';
import { lowerOffsets } from '#features/mirror/admin/truncated-offsets.ts';
import { readSourceProperties } from '#features/mirror/setup/source.ts';
import { sourceSettings } from '#features/mirror/sync/source-connection.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';
import { acl } from '../../../support/samples/acl-text.ts';
import { OperatedSite } from '../site.ts';
import { Site } from './sites.ts';

test('a restricted user', async (t) => {
  await using east = await Site.start();
  await using west = await OperatedSite.start();
  const [, from, , config] = east.asSource.split(' ');
  for (const name of ['open', 'secret', '__table']) await east.client.admin.createTopic({ name, partitions: 1 });
  await createAcls(east.client, ['deny User:mirror All Group private', 'deny User:mirror All Topic secret'].map(acl));
  await using restricted = await connect(sourceSettings(from, await readSourceProperties(config)));
  await until(async () => (await deniedTopics(restricted, ['secret'])).length === 1);

  await t.test('applies a mirror with Latin-1 properties and a pattern for a __ topic', async () => {
    appendFileSync(config, '\n# Zürich\n', 'latin1');
    const file = join(tempDirFor(t), 'mirror.yaml');
    const old = { from, topics: 'open|__table,secret', 'source-config': { file: config } };
    writeFileSync(file, JSON.stringify({ mirrors: { old } }));
    await west.run(`apply ${file}`);
    assert.notEqual(await west.client.admin.findTopic('__table'), null);
  });

  await t.test('must waive what ACLs may hide, to verify or promote', async () => {
    const gap = /ACLs may hide topics/;
    assert.match(await west.run(`mirror check ${east.asSource} --topics open|secret`), gap);
    assert.match(await west.run(`mirror verify old --source-config ${config}`, 1), /incomplete.*--waive-hidden/);
    assert.match(await west.run(`mirror verify old --source-config ${config} --waive-hidden`), gap);
    for (const line of ['mirror status old', 'mirror promote old --quiet-period 0s --timeout 0s'])
      await west.untilPrints(line, /Topic secret is not mirrored/, 1);
    assert.match(await west.run('mirror promote old --waive-topics secret', 1), /is unchanged.*--waive-hidden/s);
    assert.match(await west.promote('old --waive-topics secret --waive-hidden'), gap);
  });

  await t.test('is warned of unauthorized groups when offsets are lowered after a truncation', async () => {
    const offset = { topic: 'secret', partition: 0, offset: 0, leaderEpoch: -1, metadata: '' };
    await withRetries(() => commitOffsets(east.client, 'private', [offset]));
    const warnings: string[] = [];
    const errors = await lowerOffsets(restricted, new Map([['open-0', 0]]), (text) => warnings.push(text));
    assert.equal(errors.size, 0);
    assert.match(warnings.join(), /not authorized to describe these groups: private/);
  });
});
