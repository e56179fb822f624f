/** A node keeps running when its volume runs out of disk space or inodes, whichever process has filled it. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { examine } from '#cli/millrace/doctor/examine.ts';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { mountSmall, unmount } from '../support/nodes/small-file-system.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const mib = 1 << 20;
const properties = {
  'millrace.shards.min': '1',
  'num.io.threads': '1',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'log.segment.delete.delay.ms': '0',
};

test('a node outlives commits on a full disk, a lack of inodes, and another program', async (t) => {
  const volume = join(tempDirFor(t), 'volume');
  if (!(await mountSmall(volume, 16 * mib, 300)))
    return void skipForWant(t, 'a system that lets us mount a file system');
  t.after(() => unmount(volume));
  const node = await startMillrace({ directory: join(volume, 'data'), properties }, t);
  let client = await NodeClient.connect(node.port, t);
  const restart = async (): Promise<void> => {
    await node.stop();
    await node.restart();
    client = await NodeClient.connect(node.port, t);
  };
  const accepts = async (topic: string, partition = 0, valueBytes = 1) =>
    (await client.produce(topic, partition, { valueBytes })).errorCode === 0;
  const deleteTopic = async (topic: string): Promise<void> => {
    await using admin = await connect({ bootstrap: node.bootstrap });
    await admin.admin.deleteTopic(topic);
  };
  await client.createTopic('kept', 1);
  assert.ok(await accepts('kept'));

  await t.test('offset commits stop before the reserve is used up', async () => {
    await using committer = await connect({ bootstrap: node.bootstrap });
    const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: 'm'.repeat(4000) }];
    const request = { groupId: 'readers', topics: [{ name: 'kept', partitions }] };
    const commit = async () =>
      (await committer.call(apiKey.OffsetCommit, request, { newestVersion: 8 })).topics[0]!.partitions[0]!.errorCode;
    await until(async () => {
      await committer.call(apiKey.FindCoordinator, { coordinatorKeys: ['readers'] });
      return (await commit()) === 0;
    });
    await client.createTopic('large', 1);
    while (await accepts('large', 0, 200_000));
    let code = 0;
    while (code === 0) code = await commit();
    assert.equal(code, errorCode.COORDINATOR_NOT_AVAILABLE);
    assert.ok(statfsSync(volume).bavail > 0);
    await until(async () => {
      const findings = await Array.fromAsync(examine({ host: '127.0.0.1', port: node.port }, () => null));
      return findings.some(({ what }) => what.includes('is full and rejects producers'));
    });
    await restart();
    await deleteTopic('large');
    await until(() => accepts('kept'));
  });

  await t.test('new partitions stop before the inodes are used up', async () => {
    await client.createTopic('many', 100);
    // The new journal counts against a measurement of the free space that may be older than the deletion.
    await until(() => accepts('many'));
    let count = 1;
    while (await accepts('many', count)) count++;
    assert.ok(count > 10 && count < 100, `${count} partitions`);
    await restart();
    await deleteTopic('many');
    await until(() => accepts('kept'));
    assert.doesNotMatch(node.output(), /has no space left/);
  });

  await t.test('writes wait while another program holds all blocks and inodes', async () => {
    const other = join(volume, 'other');
    mkdirSync(other);
    assert.throws(() => writeFileSync(join(other, 'large'), new Uint8Array(16 * mib)), { code: 'ENOSPC' });
    const fill = () => Array.from({ length: 300 }, (_, index) => writeFileSync(join(other, String(index)), ''));
    assert.throws(fill, { code: 'ENOSPC' });
    const creating = client.createTopic('later', 200);
    await until(() => /has no space left/.test(node.output()));
    rmSync(other, { recursive: true });
    await creating;
    await until(() => accepts('later'));
  });
  assert.doesNotMatch(node.output(), /log directory is offline/);
  await node.stop();
});
