/** Tests Java's producer and consumer with delayed records, a Millrace-only feature. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { groupOffsets } from '#client/groups.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tool } from '../../support/apache/apache-tools.ts';
import { until } from '../../support/nodes/until.ts';
import { nodes } from './pair.ts';

test("Java's consumer skips delayed records, and gets each when it is due", async (t) => {
  if (!requireApacheKafka(t)) return;
  const { ours, tools } = nodes;
  await using client = await connect({ bootstrap: ours.bootstrap });
  await client.admin.createTopic({ name: 'delayed', partitions: 1, configs: { 'millrace.delayed.delivery': 'true' } });
  const common = ['--bootstrap-server', ours.bootstrap, '--topic', 'delayed'];
  const send = (lines: Readonly<Record<string, number>>) => {
    const input = Object.entries(lines).map(([value, ms]) => `millrace.deliver-after:${ms}\t${value}\n`);
    const flags = ['--reader-property', 'parse.headers=true', '--compression-codec', 'gzip'];
    return tools.output(tool.consoleProducer, [...common, ...flags], { input: input.join('') });
  };
  const end = async () => (await client.admin.offsets([{ topic: 'delayed', partition: 0, at: 'latest' }]))[0]!.offset;
  await send({ plain: 0, never: 3_600_000, due: 50 });
  await until(async () => (await end()) === 4);
  await send({ hidden: 3_600_000 });
  await send({ last: 0 });
  for (const level of ['read_committed', 'read_uncommitted']) {
    const flags = ['--from-beginning', '--max-messages', '3', '--group', level, '--isolation-level', level];
    // Fetch one batch per response, so that some responses contain no records.
    const small = ['--command-property', 'max.partition.fetch.bytes=1'];
    assert.equal(await tools.output(tool.consoleConsumer, [...common, ...flags, ...small]), 'plain\ndue\nlast\n');
    assert.equal((await groupOffsets(client, level))[0]!.offset, 6);
  }
  await client.admin.deleteTopic('delayed');
});
