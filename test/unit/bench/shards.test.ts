import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { tablesOf } from '#bench/harness/results/tables.ts';
import { encodeResponse } from '#bench/load/encoding.ts';
import { multiPartitionFrames } from '#bench/load/frames.ts';
import { readOptions } from '#bench/options.ts';
import { propertiesOf } from '#bench/peer/node-properties.ts';
import { parseColumns } from '#bench/shards/columns.ts';
import { readShardsOptions } from '#bench/shards/options.ts';
import { linesOf, reportOfRow } from '#bench/shards/results.ts';
import { usageBetween } from '#bench/shards/thread-cpu.ts';
import { planOf } from '#bench/suite.ts';
import { decodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeRequestHeader } from '#engine/protocol/generated/request-header.js';
import { Reader } from '#engine/protocol/reader.ts';

const fourShards = { 'num.io.threads': '4', 'millrace.shards.max': '4', 'millrace.shards.min': '4' };

test('a column selects a shard count, a core count, the defaults or Apache Kafka', () => {
  assert.deepEqual(parseColumns('4,cores=64,default@some/where,kafka'), [
    { label: 'shards=4', name: 'ours', properties: fourShards },
    { label: 'cores=64', name: 'ours', properties: { 'millrace.cores': '64' } },
    { label: 'default@where', name: 'ours', properties: {}, checkout: resolve('some/where') },
    { label: 'kafka', name: 'peer', properties: {} },
  ]);
});

test('rows run in a fixed order, and invalid options are rejected with the cause', () => {
  assert.deepEqual(readShardsOptions(['--rows', 'latency,rest'], 'host')!.rows, ['rest', 'latency']);
  assert.equal(readShardsOptions(['--help'], 'host'), null);
  for (const [args, message] of [
    ['--shards 0', /shards must be a positive integer/],
    ['--shards cores=x', /cores must be a positive integer/],
    ['--shards 1,,4', /a column is .* not ""/],
    ['--shards kafka@here', /a column is .* not "kafka"/],
    ['--shards 4,1,4', /shards=4 twice/],
    ['--rows fetch', /there is no row "fetch"/],
    ['--seconds 0', /--seconds must be a positive number/],
    ['--rate-factor fast', /--rate-factor must be a positive number/],
    ['--port 1', /must be given together/],
    ['--port 1 --pid 1 --shards 4', /starts no broker/],
  ] as const) {
    assert.throws(() => readShardsOptions(args.split(' '), 'host'), message);
  }
});

test("the suite's --shards applies only to Millrace, and appears in result names", () => {
  const options = readOptions(['--workload', 'fetch', '--workload', 'produce-1m', '--shards', '4'], 'host')!;
  assert.deepEqual([propertiesOf('ours', options), propertiesOf('peer', options)], [fourShards, {}]);
  assert.deepEqual(
    planOf(options).map(({ name }) => name),
    ['fetch shards=4', 'produce-1m shards=4'],
  );
  assert.throws(() => readOptions(['--shards', '1,2'], 'host'), /--shards must be a positive integer/);
});

test('requests carry many partitions, and each connection starts with different ones', async () => {
  const topic = { name: 'bench', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 6 };
  const load = { topic, connections: 2, shape: { recordBytes: 100, records: 1 }, acks: -1 };
  const { frames, errorAt } = await multiPartitionFrames(load, 3);
  const sent = frames.map(({ connection, bytes }) => {
    const reader = new Reader(bytes.subarray(4));
    decodeRequestHeader(reader, 2);
    return `${connection}: ${decodeProduceRequest(reader, 13).topicData[0].partitionData.map(({ index }) => index)}`;
  });
  assert.deepEqual(sent, ['0: 0,1,2', '0: 3,4,5', '1: 3,4,5', '1: 0,1,2']);
  const partitionResponses = [3, 4, 5].map((index) => ({ index, errorCode: index === 3 ? 56 : 0 }));
  const response = await encodeResponse(0, 13, { responses: [{ topicId: topic.id, partitionResponses }] });
  assert.equal(response.readInt16BE(errorAt), 56);
  await assert.rejects(multiPartitionFrames(load, 4), /6 partitions cannot be divided into requests of 4/);
});

test('CPU time includes threads that started or exited between the samples', () => {
  const sample = (processSeconds: number, threads: Record<number, number>) => ({
    processSeconds,
    threadSeconds: new Map(Object.entries(threads).map(([id, seconds]) => [Number(id), seconds])),
  });
  const before = sample(30, { 7: 10, 8: 20 });
  assert.deepEqual(usageBetween(before, sample(36.01, { 7: 11, 8: 22, 9: 3 }), 7, 0.02), {
    total: 6,
    busiestThread: 3,
    mainThread: 1,
  });
  assert.equal(usageBetween(before, sample(35, { 7: 11 }), 7, 0.02).total, 5);
});

const [one, four, kafka] = parseColumns('1,4,kafka');
const cells = [
  { column: one, rounds: [1, 2, 3].map((cpu) => ({ 'broker CPU us': cpu, 'main thread CPU us': 0.5 })) },
  { column: four, rounds: [6, 6, 6].map((cpu) => ({ 'broker CPU us': cpu, 'main thread CPU us': 1 })) },
  { column: kafka, rounds: [4, 4, 40].map((cpu) => ({ 'broker CPU us': cpu })) },
].map(({ column, rounds }) => ({ column, rounds: rounds.map((figures) => ({ target: column.name, figures })) }));

test('the table has the median of each column, and its ratio to the first', () => {
  const [{ rows }] = tablesOf(reportOfRow({ row: 'one-record', cells, doubts: [] }));
  assert.deepEqual(rows[0], ['broker CPU (µs)', '2', '6', '4 (2×)', '0.333×', 'inconclusive']);
});

test('each Millrace column yields a result line that compares it with Apache Kafka and omits local paths', () => {
  const args = ['--log-root', import.meta.dirname, '--results', '/some/file', '--rate-factor', '2'];
  const textOf = (chosen: typeof cells): string =>
    linesOf({ row: 'one-record', cells: chosen, doubts: [] }, readShardsOptions(args, 'host')!, 'now')
      .map((line) => JSON.stringify(line))
      .join('\n');
  const mediansOf = (chosen: typeof cells) =>
    textOf(chosen)
      .split('\n')
      .map((line) => JSON.parse(line))
      .map(({ workload, summary }) => [
        workload,
        ...[summary.ours, summary.peer].map((figures) => figures?.['broker CPU us'].median),
      ]);
  assert.deepEqual(mediansOf(cells), [
    ['fixed-load one-record shards=1 rate-factor=2', 2, 4],
    ['fixed-load one-record shards=4 rate-factor=2', 6, 4],
  ]);
  assert.deepEqual(mediansOf(cells.slice(2)), [['fixed-load one-record kafka rate-factor=2', undefined, 4]]);
  assert.doesNotMatch(textOf(cells), /\/some|unit/);
});
