/** A restore of a whole cluster that creates no topic. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { Site } from './model/site.ts';
import { Writer } from './model/writers.ts';

const newProducerId = async ({ client }: Site) => (await Writer.start(client)).identity.producerId;

test("a restore that creates no topic still skips the lost cluster's producer IDs", async (t) => {
  const place = join(tempDirFor(t), 'backups');
  await using site = await Site.start(false);
  const { client, millrace } = site;
  const assertSkips = async (more: string): Promise<void> => {
    // The broker now holds a block of low producer IDs.
    const [before, topics] = [await newProducerId(site), await site.topicNames()];
    await millrace.run(`backup create --to ${place}`);
    assert.doesNotMatch(await millrace.run(`backup restore --from ${place} ${more}`), /Warning/);
    assert.ok((await newProducerId(site)) > before + 1000n);
    assert.deepEqual(await site.topicNames(), topics);
  };
  await assertSkips('');
  await client.admin.createTopic({ name: 'recreated', partitions: 1 });
  await assertSkips('--skip-existing');
});
