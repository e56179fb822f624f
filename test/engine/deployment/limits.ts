/** Quotas and size limits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { AlterClientQuotasResponse } from '#engine/protocol/generated/alter-client-quotas-response.js';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { checksum } from '#native/checksum.ts';
import { createTopic, fetch, produce } from '../../support/clients/calls.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { callOnce, TestConnection, wasClosed } from '../../support/clients/test-connection.ts';
import { eventually } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';
import type { CaseOutcome, DeploymentSite, SiteCase } from './site.ts';

const mib = 1 << 20;
/** Far below the throttle times of these cases, which are many minutes. */
const patienceMs = 3000;

async function connected<T>({ ports }: DeploymentSite, use: (connection: TestConnection) => Promise<T>): Promise<T> {
  const connection = await TestConnection.connect(ports.PLAINTEXT);
  return use(connection).finally(() => connection.close());
}

async function write(connection: TestConnection, topic: string, records: Uint8Array) {
  const { responses, throttleTimeMs } = await produce(connection, [{ topic, partition: 0, records }]);
  return { code: responses[0].partitionResponses[0].errorCode, throttleTimeMs };
}

async function read(connection: TestConnection, topic: string) {
  const { responses, throttleTimeMs } = await fetch(connection, topic, new Map([[0, 0]]), { maxWaitMs: 0 });
  return { bytes: responses[0]?.partitions[0].records?.length ?? 0, throttleTimeMs };
}

const batch = (valueBytes: number) => testBatch({ valueBytes, timestampMs: Date.now() });
let topics = 0;

async function newTopic(site: DeploymentSite, configs: Record<string, string> = {}): Promise<string> {
  const topic = `topic-${topics++}`;
  await createTopic(site.ports.PLAINTEXT, topic, 1, { configs });
  await connected(site, (connection) =>
    eventually(async () => {
      const { responses } = await fetch(connection, topic, new Map([[0, 0]]), { maxWaitMs: 0 });
      return responses[0].partitions[0].errorCode === 0 || null;
    }, 'a leader'),
  );
  return topic;
}

function sizeCase(name: string, make: () => Uint8Array, configs: (bytes: number) => object, outcome: CaseOutcome) {
  const run = async (site: DeploymentSite): Promise<string> => {
    const records = make();
    const topic = await newTopic(
      site,
      Object.fromEntries(Object.entries(configs(records.length)).map(([key, value]) => [key, String(value)])),
    );
    return connected(site, async (connection) => {
      const { code } = await write(connection, topic, records);
      if (code !== 0) return `error ${code}`;
      return (await read(connection, topic)).bytes > 0 ? 'consumed' : 'stored, but not consumed';
    }).catch((error: unknown) => (wasClosed(error) ? 'closed' : Promise.reject(error)));
  };
  return { name, outcome, run };
}

const limit = (bytes: number) => ({ 'max.message.bytes': bytes });
const none = () => ({});

function zipped(valueBytes: number): Uint8Array {
  const plain = batch(valueBytes);
  const bytes = Buffer.concat([plain.subarray(0, 61), gzipSync(plain.subarray(61), { level: 1 })]);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeInt16BE(1, 21);
  bytes.writeUInt32BE(checksum.crc32c(bytes.subarray(21)), 17);
  return bytes;
}

export const sizeCases: readonly SiteCase[] = [
  sizeCase('a batch at the limit', () => batch(1000), limit, 'consumed'),
  sizeCase(
    'a batch one byte above the limit',
    () => batch(1000),
    (bytes) => limit(bytes - 1),
    'error 10',
  ),
  sizeCase('a batch above the default limit', () => batch(mib), none, 'error 10'),
  sizeCase('a batch of 10 MiB', () => batch(10 * mib), limit, 'consumed'),
  sizeCase(
    'a batch above segment.bytes',
    () => batch(2 * mib),
    (bytes) => ({ ...limit(bytes), 'segment.bytes': mib }),
    'error 18',
  ),
  sizeCase('a batch that is compressed below the limit', () => zipped(10 * mib), none, 'consumed'),
  sizeCase(
    'a batch that the broker decompresses above the limit',
    () => zipped(2 * mib),
    () => ({ 'compression.type': 'uncompressed' }),
    'error 10',
  ),
  sizeCase(
    'a batch above the limit that the broker would compress',
    () => batch(2 * mib),
    () => ({ 'compression.type': 'gzip' }),
    'error 10',
  ),
];

export const hugeSizeCases: readonly SiteCase[] = [
  sizeCase('a batch of 127 MiB', () => batch(127 * mib), limit, 'consumed'),
  sizeCase('a batch of 200 MiB', () => batch(200 * mib), limit, ['error 10', 'consumed']),
  sizeCase('a batch that inflates to 160 MiB', () => zipped(160 * mib), none, ['error 10', 'consumed']),
  sizeCase('a request above socket.request.max.bytes', () => batch(251 * mib), limit, 'closed'),
];

/** Null removes the quota. Returns the error code. */
async function setQuota({ ports }: DeploymentSite, key: string, value: number | null, entityType = 'client-id') {
  const entity = [{ entityType, entityName: entityType === 'ip' ? '127.0.0.1' : 'test-wire' }];
  const entries = [{ entity, ops: [{ key, value: value ?? 0, remove: value === null }] }];
  const response = await callOnce<AlterClientQuotasResponse>(ports.PLAINTEXT, apiKey.AlterClientQuotas, 1, { entries });
  await informed([ports.PLAINTEXT]);
  return response.entries[0].errorCode;
}

const isServed = (response: Promise<unknown>) =>
  Promise.race([
    response.then(
      () => 'served',
      () => 'closed',
    ),
    sleep(patienceMs, 'waits'),
  ]);

const values: readonly (readonly [string, number, string, string])[] = [
  ['producer_byte_rate', 0, 'client-id', 'error 42'],
  ['producer_byte_rate', -1, 'client-id', 'error 42'],
  ['producer_byte_rate', 1.5, 'client-id', 'error 42'],
  ['producer_byte_rate', 1e19, 'client-id', 'error 42'],
  ['producer_byte_rate', 1000, 'ip', 'error 42'],
  ['connection_creation_rate', 1000, 'user', 'error 42'],
  ['connection_creation_rate', 3e9, 'ip', 'error 42'],
  ['request_percentage', 5000.5, 'user', 'error 0'],
  ['unknown', 1, 'user', 'error 42'],
];

export const quotaCases: readonly SiteCase[] = [
  ...values.map(
    ([key, value, type, outcome]): SiteCase => ({
      name: `${key}=${value} for the type ${type}`,
      outcome,
      async run(site) {
        const code = await setQuota(site, key, value, type);
        if (code === 0) await setQuota(site, key, null, type);
        return `error ${code}`;
      },
    }),
  ),
  // The cases share a client ID, and this one needs its whole burst allowance, which the next one spends.
  {
    name: 'a quota is lowered after allowed traffic',
    outcome: ['free', 'throttled'],
    async run(site) {
      const topic = await newTopic(site);
      await setQuota(site, 'producer_byte_rate', 1e7, 'client-id');
      await connected(site, (connection) => write(connection, topic, batch(500_000)));
      await setQuota(site, 'producer_byte_rate', 1000);
      const { throttleTimeMs } = await connected(site, (connection) => write(connection, topic, batch(10)));
      await setQuota(site, 'producer_byte_rate', null);
      return throttleTimeMs > 0 ? 'throttled' : 'free';
    },
  },
  {
    name: 'a producer exceeds its quota, reconnects, and the quota is raised',
    outcome: [
      'throttled; old waits, new waits; old served, new served',
      'throttled; old waits, new served; old waits, new served',
    ],
    async run(site) {
      const topic = await newTopic(site);
      await setQuota(site, 'producer_byte_rate', 100);
      return connected(site, (old) =>
        connected(site, async (fresh) => {
          const { throttleTimeMs } = await write(old, topic, batch(100_000));
          const writes = [old, fresh].map((connection) => write(connection, topic, batch(10)));
          const states = async () => `old ${(await Promise.all(writes.map(isServed))).join(', new ')}`;
          const before = await states();
          await setQuota(site, 'producer_byte_rate', 1e9);
          return `${throttleTimeMs > 0 ? 'throttled' : 'free'}; ${before}; ${await states()}`;
        }),
      ).finally(() => setQuota(site, 'producer_byte_rate', null));
    },
  },
  {
    name: 'a consumer exceeds its quota, reconnects, and the quota is raised',
    outcome: ['records, none, records', 'none, none, records'],
    async run(site) {
      const topic = await newTopic(site);
      await connected(site, (connection) => write(connection, topic, batch(100_000)));
      const once = async () => ((await connected(site, (each) => read(each, topic))).bytes > 0 ? 'records' : 'none');
      await setQuota(site, 'consumer_byte_rate', 100);
      const seen = [await once(), await once()];
      await setQuota(site, 'consumer_byte_rate', 1e9);
      seen.push(await once());
      await setQuota(site, 'consumer_byte_rate', null);
      return seen.join(', ');
    },
  },
  {
    name: 'an address exceeds connection_creation_rate',
    outcome: ['all served', 'some closed'],
    async run(site) {
      await setQuota(site, 'connection_creation_rate', 2, 'ip');
      const one = () =>
        connected(site, (each) => each.call(apiKey.ApiVersions, 0, {})).then(
          () => true,
          () => false,
        );
      const served = await Promise.all(Array.from({ length: 30 }, one));
      await eventually(() => setQuota(site, 'connection_creation_rate', null, 'ip').catch(() => null), 'no quota');
      return served.includes(false) ? 'some closed' : 'all served';
    },
  },
];
