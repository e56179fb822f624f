import assert from 'node:assert/strict';
import { chownSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { epochOfKilledProcess } from '#engine/coordinator/running-marker.ts';
import { openDirectory } from '#features/common/storage/log-directories.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { createTopic } from '../support/clients/calls.ts';
import { NumberedTopic } from '../support/clients/numbered-topic.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { durable, endBoot, isWithoutJournal, journalsIn, losePower } from '../support/nodes/journals.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const replay = (directory: string) =>
  runCommand(process.execPath, [join(repositoryRoot, 'bin/millrace.js'), 'node', 'replay-journals', directory]);

async function journaledNode(t: TestContext) {
  const cluster = await TestCluster.start([{ id: 1, properties: { 'millrace.journal.bytes': '262144' } }], t);
  const [node, bootstrap, topic] = [cluster.node(1), cluster.bootstrap(), new NumberedTopic('orders', 1)];
  await createTopic(node.place.port, topic.name, 1, { configs: durable });
  const write = () => topic.writeUntilJournaled(bootstrap, [node.directory]);
  await write();
  return { node, directory: node.directory, write, assertComplete: () => topic.assertComplete(bootstrap) };
}

test('the journals of a crashed node are replayed offline', async (t) => {
  const { node, directory, write, assertComplete } = await journaledNode(t);
  const killedEpoch = () => epochOfKilledProcess({ path: directory, disk: openDirectory(directory) } as NodeDirectory);

  await t.test('a running node is left alone', async () => {
    const { code, stderr } = await replay(directory);
    assert.equal(code, 1);
    assert.match(stderr, /in use.*Nothing was changed/);
    assert.equal(journalsIn(directory).length, 1);
  });

  await t.test('the next start still knows that only the process was killed', async () => {
    await node.kill();
    const epoch = await killedEpoch();
    assert.equal((await replay(directory)).code, 0);
    assert.ok(isWithoutJournal(directory));
    assert.equal(epoch >= 0, process.platform === 'linux');
    assert.equal(await killedEpoch(), epoch);
  });

  await t.test(
    'after a power failure, two commands at once restore every record, and claim no clean shutdown',
    async () => {
      await node.start();
      await write();
      await node.kill();
      losePower(directory);
      const results = await Promise.all([replay(directory), replay(directory)]);
      assert.ok(results.some(({ code }) => code === 0));
      for (const { code, stdout, stderr } of results)
        assert.match(code === 0 ? stdout : stderr, code === 0 ? /accepts it/ : /in use/);
      assert.ok(isWithoutJournal(directory));
      assert.deepEqual([await killedEpoch(), existsSync(join(directory, '.kafka_cleanshutdown'))], [-1, false]);
      await node.start();
      await assertComplete();
    },
  );

  await t.test('a lost journal fails the command', async () => {
    await write();
    await node.kill();
    endBoot(directory);
    for (const name of journalsIn(directory)) rmSync(join(directory, name));
    const { code, stderr } = await replay(directory);
    assert.equal(code, 1);
    assert.match(stderr, /was missing or damaged.*Start Millrace on it first/);
  });

  if (process.getuid?.() !== 0) return;
  await t.test("root does not write to another user's directory", async () => {
    chownSync(join(directory, 'meta.properties'), 1234, 1234);
    assert.match((await replay(directory)).stderr, /belongs to the user with the ID 1234/);
  });
});

test('a directory without meta.properties is refused and left empty', async (t) => {
  const directory = tempDirFor(t, 'millrace-empty-');
  for (const path of [directory, join(directory, 'missing')]) {
    const { code, stderr } = await replay(path);
    assert.equal(code, 1);
    assert.match(stderr, /is not a log directory/);
  }
  assert.deepEqual(readdirSync(directory), []);
});
