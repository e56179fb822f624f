/** A broker that advertises an unreachable address logs why its clients fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';

test('a client that cannot reach the advertised address is logged', async (t) => {
  const [nowhere] = await freePorts(1);
  const properties = { 'advertised.listeners': `PLAINTEXT://127.0.0.1:${nowhere}` };
  const node = await startMillrace({ properties }, t);
  const kafka = new Kafka({
    clientId: 'lost',
    brokers: [node.bootstrap],
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 100, maxRetryTime: 500, retries: 20 },
  });
  const producer = kafka.producer();
  await producer.connect();
  const sent = assert.rejects(producer.send({ topic: 'orders', messages: [{ value: 'x' }] }));
  const told = () => node.lines.find((line) => line.includes('never connects to the advertised address'));
  await until(() => told() !== undefined, 'the broker tells the likely cause');
  const { client, clientId, listener, advertised } = JSON.parse(told()!) as Record<string, string>;
  assert.deepEqual(
    [client, clientId, listener, advertised],
    ['127.0.0.1', 'lost', 'PLAINTEXT', `127.0.0.1:${nowhere}`],
  );
  await sent;
  await producer.disconnect();
});
