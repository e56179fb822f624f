/** A real node stays within the memory formula of docs/operations/tuning.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ClientConnection } from '#client/connection.ts';
import { defaultSettings } from '#client/settings.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { createTopic } from '../../support/clients/calls.ts';
import { produceMessage, versions } from '../../support/clients/messages.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

const skip = process.platform === 'linux' ? false : 'resident memory is read from /proc';
const manual = readFileSync(new URL('../../../docs/operations/tuning.md', import.meta.url), 'utf8');
const producers = 300;
const batchesEach = 5;

function bytesFor(term: string): number {
  const [, amount, unit] = new RegExp(`^\\| ${term}[^|]*\\| (\\d+) (MB|KB|bytes)`, 'm').exec(manual)!;
  return Number(amount) * 1024 ** ['bytes', 'KB', 'MB'].indexOf(unit);
}

for (const scale of [1, 10]) {
  const [partitions, connections] = [300 * scale, 200 * scale];
  test(`${partitions} partitions and ${connections} connections fit the memory formula`, { skip }, async (t) => {
    const [metricsPort] = await freePorts(1);
    const properties = { 'num.io.threads': '1', 'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}` };
    const { port, pid } = await startMillrace({ properties }, t);
    await createTopic(port, 't', partitions, { configs: { 'index.interval.bytes': '0' } });
    await using stack = new AsyncDisposableStack();
    const clients: ClientConnection[] = [];
    const settings = { ...defaultSettings, clientId: 'memory', requestTimeoutMs: waitTimeoutMs };
    const open = async () => stack.use(await ClientConnection.open({ host: '127.0.0.1', port }, settings));
    const startMs = Date.now();
    for (let request = 0; request < producers * batchesEach; request++) {
      const producer = { producerId: BigInt(request % producers), producerEpoch: 0 };
      const records = testBatch({
        ...producer,
        baseSequence: Math.floor(request / producers),
        timestampMs: startMs + request,
      });
      const message = produceMessage(
        Array.from({ length: partitions }, (_, partition) => ({ topic: 't', partition, records })),
      );
      // On a slow machine, a connection that was opened in advance would be closed as idle before its turn.
      clients[request % connections] ??= await open();
      const response: ProduceResponse = await clients[request % connections].call(
        apiKey.Produce,
        versions.produce,
        message,
      );
      assert.ok(response.responses[0].partitionResponses.every(({ errorCode }) => errorCode === 0));
    }
    while (clients.length < connections) clients.push(await open());
    const entries = producers * partitions;
    await until(
      async () => (await scrape(metricsPort)).sum('millrace_producer_state_entries') === entries,
      'the gauge counts all producers',
    );
    const peakBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
    const formulaBytes =
      bytesFor('The process') +
      bytesFor('Each shard') +
      bytesFor('Indexes') +
      partitions * bytesFor('Each open partition') +
      connections * bytesFor('Each connection') +
      entries * bytesFor('Each producer');
    const figures = `peak ${Math.round(peakBytes / 2 ** 20)} MB, formula ${Math.round(formulaBytes / 2 ** 20)} MB`;
    t.diagnostic(figures);
    assert.ok(peakBytes <= formulaBytes, figures);
  });
}
