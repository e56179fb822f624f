/**
 * Writes the example of a format version: `node test/golden/write-stored-data.ts COMMIT CHECKOUT`, where CHECKOUT is a
 * work tree of that commit after `npm ci`. That release fills two data directories, one ending in a clean shutdown and
 * one in a kill. They are stored in test/golden/stored-data, along with what a client read. Requires kcat and tar.
 * With `--durable` after CHECKOUT, the node has a journal, and the kill is a power failure that leaves the last records
 * only there.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { apiKey } from '#engine/protocol/api-table.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { runKcat } from '../support/clients/kcat.ts';
import { NumberedTopic } from '../support/clients/numbered-topic.ts';
import { readKeyed } from '../support/clients/read-partition.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { losePower } from '../support/nodes/journals.ts';
import { type Millrace, startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { codecs, readStored, storedGroups } from '../support/nodes/stored-data.ts';
import { storeDelays } from '../support/nodes/stored-delays.ts';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const [commit, checkout, flag] = process.argv.slice(2);
const isDurable = flag === '--durable';
const smallJournal = { 'log.flush.interval.messages': '1', 'millrace.journal.bytes': '32768', 'num.io.threads': '1' };
const target = join(import.meta.dirname, 'stored-data');
mkdirSync(target, { recursive: true });
for (const end of ['clean', 'killed'] as const) await write(end);
process.exit(0);

async function write(end: 'clean' | 'killed'): Promise<void> {
  const home = makeTempDir('millrace-stored-');
  const properties = {
    'offsets.topic.num.partitions': '3',
    'offsets.topic.replication.factor': '1',
    'log.cleaner.backoff.ms': '100',
    'num.partitions': '1',
    ...(isDurable ? smallJournal : {}),
  };
  const program = join(resolve(checkout), 'bin/millrace.js');
  const node = await startMillrace({ program, directory: join(home, 'data'), properties });
  try {
    await storeDelays(node.bootstrap);
    await fill(node);
    if (isDurable) await new NumberedTopic('codec-none', 1).writeUntilJournaled(node.bootstrap, [node.directory]);
    const contents = await readStored(node.port);
    if (end === 'clean') await node.stop();
    else await node.kill();
    if (end === 'killed' && isDurable) losePower(node.directory);
    const name = join(target, `${commit}-${end}`);
    writeFileSync(`${name}.json`, `${JSON.stringify(contents)}\n`);
    const packed = await runCommand('tar', ['-czSf', `${name}.tar.gz`, '-C', home, 'data']);
    if (packed.code !== 0) throw new Error(packed.stderr);
  } finally {
    await node[Symbol.asyncDispose]();
    removeTempDir(home);
  }
}

async function fill(node: Millrace): Promise<void> {
  const client = await NodeClient.connect(node.port, { after: () => {} });
  const produce = async (topic: string, codec: string, from: number, count: number, keys = count) => {
    const lines = Array.from({ length: count }, (_, at) => `key-${at % keys}:${topic} record ${from + at} äöü\n`);
    const args = ['-P', '-b', node.bootstrap, '-t', topic, '-p', '0', '-K:', '-z', codec];
    const { code, stderr } = await runKcat(args, { input: lines.join('') });
    if (code !== 0) throw new Error(stderr);
  };
  for (const codec of codecs) {
    await client.createTopic(`codec-${codec}`, 1);
    for (const from of [0, 20]) await produce(`codec-${codec}`, codec, from, 20);
  }
  await client.createTopic('deleted', 1);
  await produce('deleted', 'none', 0, 30);
  await client.deleteRecords('deleted', 0, 12);
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '200', 'min.cleanable.dirty.ratio': '0.01' };
  await client.createTopic('compacted', 1, { configs: configs });
  const wire = await TestConnection.connect(node.port);
  let written = 0;
  await until(async () => {
    await produce('compacted', 'none', written, 20, 5);
    written += 20;
    return (await readKeyed(wire, 'compacted', 0)).length < written;
  }, 'the topic is compacted');
  // Stop compaction, so that the records no longer change.
  await client.configure('compacted', { 'min.cleanable.dirty.ratio': '1' });
  for (const [index, groupId] of storedGroups.entries()) {
    const partitions = [{ partitionIndex: 0, committedOffset: BigInt(index + 7), committedMetadata: '' }];
    await until(async () => {
      const request = { groupId, topics: [{ name: 'codec-none', partitions }] };
      const response = (await wire.call(apiKey.OffsetCommit, 8, request)) as {
        topics: { partitions: { errorCode: number }[] }[];
      };
      if (response.topics[0]!.partitions[0]!.errorCode === 0) return true;
      // FindCoordinator creates the offsets topic.
      await wire.call(apiKey.FindCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId] });
      return false;
    }, `${groupId} commits`);
  }
  wire.close();
}
