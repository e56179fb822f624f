/** Sends KIP-714 requests and formats the responses as lines. Run this file to record Apache Kafka's responses. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { GetTelemetrySubscriptionsResponse } from '#engine/protocol/generated/get-telemetry-subscriptions-response.js';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { startApacheKafka } from '../../../support/apache/apache-broker.ts';
import { callOnce, TestConnection } from '../../../support/clients/test-connection.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

export const apacheResponses = join(import.meta.dirname, '../../../golden/metrics/telemetry-answers.txt');

export async function subscribe(port: number, name: string, values: Readonly<Record<string, string>>): Promise<void> {
  const configs = Object.entries(values).map(([key, value]) => ({ name: key, configOperation: 0, value }));
  await callOnce(port, apiKey.IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: 16, resourceName: name, configs }],
  });
}

/** A MetricsData with one empty ResourceMetrics. */
const metrics = Uint8Array.of(0x0a, 0);
const pushes: Readonly<Record<string, object>> = {
  push: {},
  empty: { metrics: new Uint8Array(0) },
  gzip: { compressionType: 1, metrics: gzipSync(metrics) },
  'unknown codec': { compressionType: 9 },
  'other subscription': { subscriptionId: 7 },
  'too large': { metrics: new Uint8Array(1_048_577) },
  'no instance': { clientInstanceId: zeroUuid },
  terminating: { terminating: true },
};

/** Intervals are so long that no second push is ever due. */
export async function runScenario(port: number): Promise<string[]> {
  const random = new SeededRandom(714);
  const ids = Array.from({ length: 30 }, () => randomUuid(random));
  const among = (from: number, to: number) => `client_instance_id=${ids.slice(from, to).join('|')}`;
  await subscribe(port, 'some', {
    metrics: 'org.apache.kafka.producer.',
    'interval.ms': '290000',
    match: among(0, 12),
  });
  await subscribe(port, 'more', { metrics: 'b.,a.', 'interval.ms': '3600000', match: among(8, 16) });
  await subscribe(port, 'nobody', { metrics: 'c.', match: `${among(0, 30)}, client_id=other` });
  const last = randomUuid(random);
  await subscribe(port, 'all', {
    metrics: '*',
    match: `${among(14, 20)}|${last},client_source_address=127\\.0\\.0\\.1`,
  });
  const ask = (clientInstanceId: string) =>
    callOnce<GetTelemetrySubscriptionsResponse>(port, apiKey.GetTelemetrySubscriptions, 0, { clientInstanceId });
  await eventually(async () => (await ask(last)).requestedMetrics.includes('*'));
  const { clientInstanceId: given, pushIntervalMs } = await ask(zeroUuid);
  const lines = [`a new client gets an id: ${given !== zeroUuid} ${pushIntervalMs}`];
  for (const [number, id] of ids.entries()) {
    const steps = Array.from({ length: 6 }, (_, at) =>
      random.below(6) < (at === 0 ? 5 : 2) ? 'ask' : Object.keys(pushes)[random.below(8)],
    );
    lines.push(...(await actAs(id, port, steps)).map((line) => `${number} ${line}`));
  }
  return lines;
}

async function actAs(clientInstanceId: string, port: number, steps: readonly string[]): Promise<string[]> {
  const connection = await TestConnection.connect(port);
  const lines: string[] = [];
  let subscriptionId = 0;
  for (const step of steps) {
    // Apache Kafka orders requests by millisecond timestamps.
    await sleep(3);
    if (step === 'ask') {
      const response = await connection.call<GetTelemetrySubscriptionsResponse>(apiKey.GetTelemetrySubscriptions, 0, {
        clientInstanceId,
      });
      if (response.errorCode === 0) subscriptionId = response.subscriptionId;
      // With several prefixes, their order, and therefore the subscription ID, depends on Java's hash table.
      const requestedMetrics = response.requestedMetrics.toSorted();
      const fields = { ...response, requestedMetrics, ...(requestedMetrics.length > 1 && { subscriptionId: 'any' }) };
      lines.push(`ask: ${JSON.stringify(Object.values(fields))}`);
    } else {
      const request = { clientInstanceId, subscriptionId, metrics, ...pushes[step] };
      const response = await connection.call<{ errorCode: number; throttleTimeMs: number }>(
        apiKey.PushTelemetry,
        0,
        request,
      );
      lines.push(`${step}: ${errorName(response.errorCode)} ${response.throttleTimeMs}`);
    }
  }
  connection.close();
  return lines;
}

if (import.meta.main) {
  const apache = await startApacheKafka();
  try {
    writeFileSync(apacheResponses, `${(await runScenario(apache.port)).join('\n')}\n`);
  } finally {
    await apache.stop();
  }
}
