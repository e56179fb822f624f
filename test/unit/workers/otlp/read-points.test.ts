import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientMetrics, clientMetricLimits, type PushedPoint } from '#engine/metrics/client-metrics.ts';
import { type MetricFamily, renderFamilies } from '#engine/metrics/exposition.ts';
import { readPoints } from '#workers/otlp/read-points.ts';
import { writeRequest } from '#workers/otlp/write-request.ts';
import { Scrape } from '../../../support/nodes/read-metrics.ts';
import fc from '../../../support/samples/fast-check.ts';

const origin = { resource: [['group.id', 'g']] as const, version: '1', startedAtMs: 1, nowMs: 2 };
const push = {
  instanceId: 'i',
  clientId: 'c',
  user: 'u',
  intervalMs: 30_000,
  subscribed: ['*'],
  isLast: false,
  metrics: new Uint8Array(0),
};

const text = fc.oneof(
  fc.string({ unit: 'grapheme', maxLength: 4 }),
  fc.constantFrom('a', 'a_total', 'a.total', 'le', 'user', '"\n\\'),
);
const families: fc.Arbitrary<MetricFamily[]> = fc.array(
  fc.record({
    name: text.filter((name) => name !== ''),
    type: fc.constantFrom('gauge' as const, 'counter' as const),
    help: text,
    samples: fc.array(
      fc.record({
        suffix: fc.constant(''),
        labels: fc.array(fc.tuple(text, text), { maxLength: 3 }),
        value: fc.integer(),
      }),
      { maxLength: 3 },
    ),
  }),
  { maxLength: 4 },
);

test('gauges and sums are read as they were written', () => {
  fc.assert(
    fc.property(families, (written) => {
      const expected = written.flatMap(({ name, type, samples }) =>
        samples.map(({ labels, value }) => ({
          name,
          attributes: [...labels, ...origin.resource],
          value,
          isCounter: type === 'counter',
          isDelta: false,
        })),
      );
      assert.deepEqual(readPoints(writeRequest(written, origin)), expected);
    }),
  );
});

test("corrupt client metrics never break /metrics or collide with the node's metric names", () => {
  let sampleCount = 0;
  const damages = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 });
  fc.assert(
    fc.property(families, damages, (written, changes) => {
      const metrics = writeRequest(written, origin);
      for (const [at, byte] of changes) metrics[at % metrics.length] = byte;
      const clients = new ClientMetrics(100, readPoints);
      clients.take({ ...push, clientId: '"\n', metrics }, 0);
      for (const format of ['text', 'openmetrics'] as const) {
        const { samples } = new Scrape(`# EOF\n${renderFamilies(clients.families(0), format)}`);
        assert.ok(
          samples.every(({ name, labels }) => name.startsWith('client_') && labels.user === 'u' && !('le' in labels)),
        );
        sampleCount += samples.length;
      }
    }),
    { numRuns: 300 },
  );
  assert.ok(sampleCount > 0, 'some pushes are accepted');
});

test('a push with too many points is read only up to the limit, and truncated bytes are rejected', () => {
  const samples = Array.from({ length: 3 * clientMetricLimits.points }, (_, value) => ({
    suffix: '',
    labels: [],
    value,
  }));
  const bytes = writeRequest([{ name: 'a', type: 'gauge', help: '', samples }], origin);
  assert.equal(readPoints(bytes)!.length, clientMetricLimits.points + 1);
  assert.equal(readPoints(bytes.subarray(0, -1)), null);
});

test('long label values are truncated, and a series with many long labels is dropped', () => {
  const long = 'x'.repeat(5000);
  const labels = Array.from({ length: 10 }, (_, at) => [`label${at}`, long] as const);
  const samples = [labels.slice(0, 1), labels].map((own) => ({ suffix: '', labels: own, value: 1 }));
  const clients = new ClientMetrics(100, readPoints);
  clients.take({ ...push, metrics: writeRequest([{ name: 'a', type: 'gauge', help: '', samples }], origin) }, 0);
  const kept = new Scrape(renderFamilies(clients.families(0), 'text')).samples;
  assert.deepEqual([kept.map((sample) => sample.labels.label0), clients.pushes.partial], [[long.slice(0, 200)], 1]);
});

test("deltas are summed, total series are limited, and an idle client's series are evicted", () => {
  const point = (name: string, value: number, isDelta: boolean): PushedPoint => ({
    name,
    attributes: [],
    value,
    isCounter: isDelta,
    isDelta,
  });
  let points: PushedPoint[] | null = [point('org.apache.kafka.sent', 2, true), point('kafka_log_log_size', 5, false)];
  const clients = new ClientMetrics(3, () => points);
  const values = (nowMs: number) =>
    clients.families(nowMs).map(({ name, samples }) => [name, ...samples.map(({ value }) => value)]);
  clients.take(push, 0);
  clients.take(push, 1000);
  clients.take({ ...push, user: 'other' }, 2000);
  assert.deepEqual(values(2000), [
    ['org_apache_kafka_sent_total', 4, 2],
    ['client_kafka_log_log_size', 5],
  ]);
  clients.take({ ...push, user: 'other', isLast: true }, 91_000);
  assert.deepEqual(values(91_000), [
    ['org_apache_kafka_sent_total', 4],
    ['client_kafka_log_log_size', 5],
  ]);
  points = null;
  clients.take(push, 91_000);
  assert.deepEqual(clients.pushes, { accepted: 3, partial: 1, unreadable: 1 });
  assert.deepEqual(values(91_000 + clientMetricLimits.keptMs), []);
});
