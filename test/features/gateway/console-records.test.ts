/** Reading records in the console: pages and filters against a full scan, decoders, and the page in a browser. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { Packr } from 'msgpackr';
import { connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { TransactionWriter } from '#client/transaction-writer.ts';
import { startBroker } from '#features/embed/index.ts';
import { saveScreenshot, startBrowser } from '../../support/clients/browser.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { pick, SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed } from '../../support/samples/seeds.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { assertAccessible } from './console-tasks/accessibility.ts';

const broker = await startBroker({ logLevel: 'silent', properties: { 'log.cleaner.backoff.ms': 100 } });
const client = await connect({ bootstrap: broker.address });
const gateway = await startGatewayBeside(broker.address, new MemoryLogger(), { historyEveryMs: 200 });
const root = `http://127.0.0.1:${gateway.ports[0]}`;
after(async () => {
  await gateway[Symbol.asyncDispose]();
  await client.close();
  await broker.stop();
});

async function ask(path: string, body?: object) {
  const response = await fetch(root + path, body && { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text);
}

const messages = (topic: string, query: Record<string, string>) =>
  ask(`/console/api/topics/${topic}/messages?${new URLSearchParams(query)}`);

interface Place {
  readonly partition: number;
  readonly offset: number;
}
const nameOf = ({ partition, offset }: Place) => `${partition}:${offset}`;

/** Follows the pages to one end of the topic. Returns the oldest record first. */
async function allPages(topic: string, query: Record<string, string>, start: Record<string, string>): Promise<Place[]> {
  const { records, older, newer } = await messages(topic, { ...query, ...start });
  if ((start.from ?? 'last') === 'last')
    return [...(older ? await allPages(topic, query, { before: older }) : []), ...records];
  return [...records, ...(newer ? await allPages(topic, query, { from: newer }) : [])];
}

const register = async (schemaType: string, schema: string): Promise<Buffer> =>
  Buffer.of(0, 0, 0, 0, (await ask(`/subjects/${schemaType}/versions`, { schemaType, schema })).id);
const avro = await register('AVRO', '{"type":"record","name":"R","fields":[{"name":"n","type":["null","int"]}]}');
const protobuf = await register('PROTOBUF', 'syntax = "proto3"; message R { int64 n = 1; }');
const jsonSchema = await register('JSON', '{"type":"object"}');

/** For each format, the bytes of a number below 64, and the field that has it. */
const formats: readonly (readonly [string, (n: number) => Uint8Array, string])[] = [
  ['auto', (n) => Buffer.from(`{"n":${n}}`), 'value.n'],
  ['auto', (n) => Buffer.of(...avro, 2, 2 * n), 'value.n'],
  ['registry', (n) => Buffer.of(...protobuf, 0, 8, n), 'value.n'],
  ['registry', (n) => Buffer.of(...jsonSchema, ...Buffer.from(`{"n":${n}}`)), 'value.n'],
  ['text', (n) => Buffer.from(`${n}`), 'value'],
  ['int', (n) => Buffer.of(0, 0, 0, 0, 0, 0, 0, n), 'value'],
  ['msgpack', (n) => Buffer.from(new Packr({ useRecords: false }).pack({ n })), 'value.n'],
  ['protobuf', (n) => Buffer.of(8, n), 'value[1]'],
];

test('pages and filters agree with a full scan, with skew, compaction, transactions and every format', async (t) => {
  t.diagnostic(`MILLRACE_SEED=${freshSeed}`);
  const random = new SeededRandom(freshSeed);
  for (const [index, [valueFormat, bytesOf, field]] of formats.entries()) {
    const topic = `seeded-${index}`;
    const isCompacted = index % 4 === 0;
    const configs = isCompacted
      ? { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
      : {};
    await broker.createTopics({ [topic]: { partitions: 6, configs } });
    const writer = new TransactionWriter(client, topic);
    await writer.begin();
    // The key is the number too, so that the full scan needs no decoder.
    const next = (n = random.below(64)) => {
      const partition = pick(random, [0, 0, 0, 0, 0, 0, 1, 1, 2, 4]);
      return { topic, partition, key: Buffer.from(`${n}`), value: bytesOf(n), headers: [] };
    };
    for (let round = 0; round < 3; round++) {
      await broker.produce(
        topic,
        Array.from({ length: 40 }, () => ({ ...next(), headers: {} })),
      );
      await writer.commit(Array.from({ length: 10 }, () => next()));
    }
    await writer.begin();
    if (isCompacted) await until(async () => (await broker.read(topic)).length < 150, 'compaction has removed records');
    const fullScan = async () =>
      (await broker.read(topic)).sort(
        (a, b) => a.timestampMs - b.timestampMs || a.offset - b.offset || a.partition - b.partition,
      );
    const threshold = 10 + random.below(30);
    const pages = () =>
      Promise.all(
        ['', `${field} > ${threshold}`].flatMap((filter) =>
          ['last', 'earliest'].map((from) => allPages(topic, { filter, valueFormat, limit: '23' }, { from })),
        ),
      );
    let [stored, found] = [await fullScan(), await pages()];
    // Compaction may have gone on meanwhile.
    while ((await fullScan()).length < stored.length) [stored, found] = [await fullScan(), await pages()];
    const matching = stored.filter(({ key }) => Number(key) > threshold);
    assert.ok(matching.length > 0);
    assert.deepEqual(
      found.map((records) => records.map(nameOf)),
      [stored, stored, matching, matching].map((records) => records.map(nameOf)),
      `${valueFormat} in ${topic}`,
    );
  }
});

test('the records of internal topics are decoded on request', async () => {
  await setGroupOffsets(client, 'audit', [{ topic: 'seeded-1', partition: 0, offset: 3 }]);
  const auto = { keyFormat: 'auto', valueFormat: 'auto' };
  const [{ key, value }] = (await messages('__consumer_offsets', { ...auto, filter: 'key.topic == "seeded-1"' }))
    .records;
  assert.deepEqual([key.type, key.group, value.offset], ['OffsetCommitKey', 'audit', 3]);
  assert.equal((await messages('__transaction_state', auto)).records[0].value.type, 'TransactionLogValue');
  assert.equal((await messages('__consumer_offsets', {})).records[0].keyType, 'hex');
});

test("the history counts a partition without a commit as the group's page does", async () => {
  await broker.createTopics({ lagging: { partitions: 2 } });
  await broker.produce(
    'lagging',
    Array.from({ length: 200 }, (_, at) => ({ value: 'x', partition: at % 2 })),
  );
  await client.admin.deleteRecords([{ topic: 'lagging', partition: 1, offset: 30 }]);
  await setGroupOffsets(client, 'billing', [{ topic: 'lagging', partition: 0, offset: 90 }]);
  await using reader = client.reader({ topics: ['lagging'], group: 'billing', from: 'earliest', autoCommitMs: null });
  await reader.read({ maxWaitMs: waitTimeoutMs });
  assert.equal((await ask('/console/api/group?name=billing')).behind, 80);
  await until(async () => (await ask('/console/api/topics/lagging/history')).groups[0]?.behind.at(-1) === 80);
});

/** Writes 120 records to the topic `wide`, and this value and one with an unknown schema to `odd`. */
async function fillTopics(json: string): Promise<void> {
  await broker.createTopics({ wide: { partitions: 1000 }, odd: { partitions: 1 } });
  const startMs = Date.now() - 86_400_000;
  const partitionOf = (at: number) => (at < 90 ? (at * 11) % 1000 : 777);
  await broker.produce(
    'wide',
    Array.from({ length: 120 }, (_, at) => ({
      value: `r${at}`,
      partition: partitionOf(at),
      timestampMs: startMs + at,
    })),
  );
  await broker.produce('odd', [
    { key: Buffer.of(0, 0, 0, 0, 0, 0, 1, 44), value: json },
    { value: Buffer.of(0, 0, 0, 0, 99, 1) },
  ]);
}

test('the page shows the newest records, pages both ways, decodes as chosen, and gives hints', async (t) => {
  await using browser = await startBrowser(t);
  if (browser === null) return;
  const json = '{"b":"<img src=x>","2":1,"b":"Oslo"}';
  await fillTopics(json);
  const page = await browser.newPage({ baseURL: root, viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(waitTimeoutMs);
  const errors: unknown[] = [];
  page.on('pageerror', (error) => errors.push(error));
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const untilRows = (newest: number, count: number) => {
    const expected = Array.from({ length: count }, (_, at) => `r${newest - at}`).join();
    return until(
      async () => (await page.locator('.record summary > span:last-child code').allInnerTexts()).join() === expected,
    );
  };

  await page.goto('/#/topics');
  await page.getByLabel('Search').fill('wid');
  await page.getByRole('link', { name: 'wide' }).click();
  await untilRows(119, 50);
  await page.getByText('A record whose timestamp is out of order').waitFor();
  await page.goBack();
  await page.getByRole('heading', { name: 'Topics' }).waitFor();
  assert.equal(await page.getByLabel('Search').inputValue(), 'wid');
  await page.goForward();
  for (const [button, newest, count] of [
    ['Older', 69, 50],
    ['Older', 19, 20],
    ['Newer', 69, 50],
  ] as const) {
    await click(button);
    await untilRows(newest, count);
  }
  await page.reload();
  await untilRows(69, 50);
  await saveScreenshot(page, 'paging');

  await page.goto('/#/topics/odd');
  await page.getByText('It seems to name the schema 99, which the registry does not have.').waitFor();
  await page.getByLabel('Keys as').selectOption('int');
  await page.getByText('300', { exact: true }).waitFor();
  await page.reload();
  await page.getByText('300', { exact: true }).click();
  await page.getByText('Raw bytes').click();
  await page.getByText(json, { exact: true }).waitFor();
  const [file] = await Promise.all([page.waitForEvent('download'), click('Download the value')]);
  assert.equal(readFileSync(await file.path(), 'utf8'), json);
  await saveScreenshot(page, 'raw-bytes');
  await assertAccessible(page);
  for (const [filter, hint] of [
    ['b=Oslo', 'write value.b == "Oslo"'],
    ['value.b > 5', 'value.b is a text and 5 is a number'],
  ]) {
    await page.getByLabel('Filter').fill(filter);
    await click('Show');
    await page.getByText(hint).waitFor();
  }

  // The first responses are those of scans that ran out of time.
  const partial = { records: [], scanned: 9000, isWhole: false, next: [{ topic: 'odd', partition: 0, offset: 0 }] };
  const response = { ...partial, deniedTopics: [], unavailablePartitions: [] };
  await page.route('**/api/follow', (route) => route.fulfill({ json: response }), { times: 2 });
  await page.goto('/#/follow/Oslo');
  await page.getByText('18,002 records scanned.').waitFor();
  assert.deepEqual([errors, await page.locator('img').count()], [[], 0]);
});
