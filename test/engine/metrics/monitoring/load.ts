import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addUp, loadRates, readLoad } from '#client/load.ts';
import { client, createTopic, scrapeUntil } from './cluster.ts';

test('a broker counts bytes by partition and client from the first request, excluding replication', async () => {
  const topic = 'loaded';
  await createTopic(topic, [
    [1, 2],
    [1, 2],
  ]);
  await using producer = client.producer();
  const send = (partition: number, bytes: number) => producer.send({ topic, partition, value: 'x'.repeat(bytes) });
  const stored = async (partition: string, min: number): Promise<number> => {
    const sizeIn = (page: Awaited<ReturnType<typeof scrapeUntil>>) =>
      page.sum('kafka_log_log_size', { topic, partition });
    return sizeIn(await scrapeUntil(1, (page) => sizeIn(page) > min));
  };
  await send(0, 5000);
  const uncounted = await stored('0', 5000);
  const before = (await readLoad(client, 1))!;
  assert.deepEqual(
    before.shards.flatMap((shard) => shard!.partitions),
    [],
  );
  await Promise.all([send(0, 1000), send(1, 20_000)]);
  await using reader = client.reader({ partitions: [{ topic, partition: 0, from: 0 }] });
  for (let left = 2; left > 0; ) left -= (await reader.read()).length;
  const after = (await readLoad(client, 1))!;
  const sizes = [await stored('0', 6000), await stored('1', 20_000)];
  const counted = addUp(
    after.shards.flatMap((shard) => shard!.partitions),
    ({ partition }) => String(partition),
  );
  assert.deepEqual(
    counted.sort((a, b) => a.partition - b.partition),
    [
      { topic, partition: 0, bytesIn: sizes[0] - uncounted, bytesOut: sizes[0] },
      { topic, partition: 1, bytesIn: sizes[1], bytesOut: 0 },
    ],
  );
  const rates = loadRates(before, after);
  assert.deepEqual(
    rates.clients.map(({ user, clientId, host }) => [user, clientId, host]),
    [['ANONYMOUS', 'shop', '127.0.0.1']],
  );
  assert.ok(rates.bytesIn > 0 && rates.bytesOut > 0 && rates.busy > 0 && rates.connections > 0);
});
