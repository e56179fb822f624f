/** `millrace scrub --compare-replicas` on real nodes, of which only one compacts its logs. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { sealBatch } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { storedTierProperties } from '../golden/stored-tier.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { tieredAtOnce } from '../support/nodes/tiered-topic.ts';
import { until } from '../support/nodes/until.ts';

const compare = 'scrub --compare-replicas';
/** The seventh partition is that of `__remote_log_metadata`. */
const topics = {
  orders: {},
  unwritten: {},
  expired: { 'retention.ms': '1' },
  compacted: { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' },
  tiered: { ...tieredAtOnce, 'segment.ms': '1' },
  wide: { 'max.message.bytes': '3000000' },
};

/** Gives the middle of a log other records with valid checksums. */
function fork(directory: string): void {
  const path = join(directory, '00000000000000000000.log');
  const bytes = Buffer.from(readFileSync(path, 'latin1').replace(/paid ([45])/g, 'void $1'), 'latin1');
  for (const batch of splitBatches(bytes)) sealBatch(batch, 0, checksum);
  writeFileSync(path, bytes);
}

test('an old fork is found, its advice ends it, and removed records are no fork', async (t) => {
  const home = tempDirFor(t);
  mkdirSync(join(home, 'tier'));
  const common = { ...storedTierProperties(home), 'log.cleaner.backoff.ms': '100' };
  const cluster = await TestCluster.start(
    [
      { id: 1, properties: common },
      { id: 2, roles: 'broker', properties: { ...common, 'log.cleaner.enable': 'false' } },
    ],
    t,
  );
  const [bootstrap, second] = [`127.0.0.1:${cluster.portOf(1)}`, cluster.node(2)];
  const millrace = new InProcessCli(bootstrap);
  const prints = (line: string, wanted: RegExp) =>
    until(async () => {
      const { printed, ended } = millrace.begin(line);
      return (await ended) === 0 && wanted.test(printed.text);
    }, `${line} prints ${wanted}`);
  for (const [name, configs] of Object.entries(topics)) {
    const flags = Object.entries(configs).map(([key, value]) => `--config ${key}=${value}`);
    await millrace.run(`topic create ${name} --partitions 1 --replicas 2 ${flags.join(' ')}`);
  }
  await using client = await connect({ bootstrap });
  await using producer = client.producer();
  await producer.send({ topic: 'wide', value: new Uint8Array(2_000_000) });
  for (let number = 0; number < 10; number++) {
    for (const topic of ['orders', 'expired', 'compacted', 'tiered']) {
      await producer.send({ topic, key: 'order', value: `paid ${number}` });
    }
  }
  for (const topic of ['expired', 'tiered'])
    await prints(`${compare} --topic ${topic} --format json`, /"startOffset": [1-9]/);
  await prints(compare, /records of compacted-0 are not on every replica.*7 of 7 .* no fork/s);
  assert.match(await millrace.run(`${compare} --topic missing`, 1), /UNKNOWN_TOPIC_OR_PARTITION/);
  assert.match(await millrace.run(`${compare} --broker 9`, 1), /Nothing was compared/);

  await second.running.stop();
  assert.match(await millrace.run(compare, 1), /Broker 2 was not compared in .* 0 of 7 /s);
  const directory = join(second.directory, 'orders-0');
  fork(directory);
  await second.start();
  await prints('topic describe orders', /(\d,\d).*(\d,\d)/);
  const found = await millrace.run(`${compare} --topic orders --throttle 1MB`, 1);
  for (const line of [
    /orders-0 differ at 2 offsets from 4 to 5/,
    /^ +1 .* 0-9 .* paid 4$/m,
    /^ +2 .* 0-9 .* void 4$/m,
  ]) {
    assert.match(found, line);
  }

  await second.running.stop();
  renameSync(directory, join(home, 'orders-0'));
  await second.start();
  await prints(compare, /7 of 7 .* no fork/);
  assert.equal((await millrace.run('consume orders')).match(/paid/g)?.length, 10);
});
