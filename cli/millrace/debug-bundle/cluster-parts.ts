/** The cluster requests of a debug bundle. None of them returns records, credentials or tokens. */
import { hostname } from 'node:os';
import type { Client } from '#client/client.ts';
import { type ConfigResource, configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { describeAllTopics } from '#client/describe-topics.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { describeGroup, groupOffsets, rebalancesOf } from '#client/groups.ts';
import { listingGaps } from '#client/listing.ts';
import { measureLoad } from '#client/load.ts';
import { quorumRequest } from '#client/quorum.ts';
import { listReassignments } from '#client/reassignments.ts';
import { isLoopback } from '#engine/base/host-address.ts';
import { readToken } from '#engine/io/net/bearer-token.ts';
import { millraceKeys } from '#engine/metadata/config/definitions.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import type { Bundle } from './bundle.ts';
import { hidden } from './secrets.ts';

/** Further groups are only listed. */
const maxGroups = 500;
const topicsPerRequest = 500;
const loadMs = 1000;
const pageMs = 15_000;

export async function addCluster(bundle: Bundle, client: Client): Promise<void> {
  const cluster = await bundle.add('cluster.json', async () =>
    requireSuccess(await client.call(apiKey.DescribeCluster, { includeFencedBrokers: true })),
  );
  const brokers = cluster?.brokers.filter(({ isFenced }) => !isFenced) ?? [];
  await Promise.all([
    bundle.add('quorum.json', async () => requireSuccess(await client.call(apiKey.DescribeQuorum, quorumRequest))),
    bundle.add('reassignments.json', async () => [...(await listReassignments(client)).values()]),
    bundle.add('quotas.json', async () =>
      requireSuccess(await client.call(apiKey.DescribeClientQuotas, { components: [] })),
    ),
    bundle.add('topics.json', () => topicsOf(client)),
    bundle.add('groups.json', () => groupsOf(client)),
    noteGaps(bundle, client),
    ...brokers.map(({ brokerId, host }) => addBroker(bundle, client, brokerId, host, cluster!.clusterId)),
  ]);
}

async function noteGaps(bundle: Bundle, client: Client): Promise<void> {
  const lists = [
    ['Topic', 'topics'],
    ['Group', 'groups'],
    ['TransactionalId', 'transactions'],
  ] as const;
  const note = async ([type, file]: (typeof lists)[number]): Promise<void> => {
    const gaps = await listingGaps(client, type);
    if (gaps.length > 0) bundle.missing.set(`part of ${file}.json`, gaps.join(' '));
  };
  await Promise.all(lists.map(note));
}

function requireSuccess<Response extends { readonly errorCode: number }>(response: Response): Response {
  throwIfError(response.errorCode, 'the request');
  return response;
}

async function addBroker(bundle: Bundle, client: Client, node: number, host: string, clusterId: string): Promise<void> {
  const folder = `broker-${node}`;
  const add = bundle.add.bind(bundle);
  let listener: string | null | undefined;
  const addConfig = async (): Promise<void> => {
    await add(`${folder}/config.json`, async () => {
      const [configs = []] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
      listener = metricsListenerIn(configs);
      return withoutDefaults(configs);
    });
    await addPages(bundle, folder, () => metricsAddress(listener, host), { nodeId: node, clusterId });
  };
  const software = { clientSoftwareName: 'millrace', clientSoftwareVersion: '1' };
  const open = { stateFilters: ['Ongoing', 'PrepareCommit', 'PrepareAbort'] };
  await Promise.all([
    addConfig(),
    add(`${folder}/versions.json`, async () =>
      requireSuccess(await client.call(apiKey.ApiVersions, software, { node })),
    ),
    add(`${folder}/log-dirs.json`, async () =>
      requireSuccess(await client.call(apiKey.DescribeLogDirs, { topics: null }, { node })),
    ),
    add(`${folder}/transactions.json`, async () =>
      requireSuccess(await client.call(apiKey.ListTransactions, open, { node })),
    ),
    add(`${folder}/load.json`, async () => (await measureLoad(client, [node], loadMs)).get(node)),
  ]);
}

function withoutDefaults(
  configs: readonly DescribeConfigsResourceResult[],
  source?: number,
): Record<string, string | null> {
  const set = configs.filter((each) =>
    source === undefined ? each.configSource !== configSource.default : each.configSource === source,
  );
  return Object.fromEntries(set.map(({ name, value, isSensitive }) => [name, isSensitive ? hidden : value]).sort());
}

/** DescribeConfigs lists Millrace's own keys only where they are set. */
export function metricsListenerIn(
  configs: readonly Pick<DescribeConfigsResourceResult, 'name' | 'value'>[],
): string | null {
  const key = millraceKeys.get('millrace.metrics.listener')!;
  const found = configs.find(({ name }) => name === key.name);
  return found === undefined ? String(key.defaultValue) : found.value;
}

/** The metrics address of the broker advertised as `host`. Throws if it is unreachable from this machine. */
export function metricsAddress(listener: string | null | undefined, host: string): string {
  const url = URL.parse(listener ?? '');
  if (url === null) throw new Error('the broker reports no metrics address');
  const own = url.hostname.replace(/^\[|\]$/g, '');
  if (['0.0.0.0', '::'].includes(own)) url.hostname = host.includes(':') ? `[${host}]` : host;
  else if (isLoopback(own) && !isLoopback(host) && host.split('.')[0] !== hostname().split('.')[0]) {
    throw new Error(`only ${host} can reach its ${url.origin}: run the command there`);
  }
  return url.origin;
}

/** Adds a node's /healthz and /metrics. With `expected`, responses from any other node or program are rejected. */
export async function addPages(
  bundle: Bundle,
  folder: string,
  addressOf: () => string,
  expected?: { readonly nodeId: number; readonly clusterId: string },
): Promise<void> {
  const get = (path: string, headers: Record<string, string> = {}) =>
    fetch(new URL(path, addressOf()), { headers, redirect: 'error', signal: AbortSignal.timeout(pageMs) });
  const health = await bundle.add(`${folder}/health.json`, async () => {
    const page = (await (await get('/healthz')).json()) as { nodeId?: number; clusterId?: string };
    const { nodeId, clusterId } = expected ?? page;
    if (nodeId !== undefined && page.nodeId === nodeId && page.clusterId === clusterId) return page;
    throw new Error(`${addressOf()} is not the address of this node's metrics`);
  });
  if (health === undefined) return;
  await bundle.add(`${folder}/metrics.txt`, async () => {
    const tokenFile = process.env.MILLRACE_METRICS_TOKEN_FILE;
    const page = await get('/metrics', tokenFile ? { authorization: `Bearer ${await readToken(tokenFile)}` } : {});
    if (page.ok) return page.text();
    const advice = page.status === 401 ? ': name the file with its token in MILLRACE_METRICS_TOKEN_FILE' : '';
    throw new Error(`/metrics responds with status ${page.status}${advice}`);
  });
}

async function topicsOf(client: Client): Promise<object[]> {
  const topics = await Array.fromAsync(describeAllTopics(client));
  const described: object[] = [];
  for (let from = 0; from < topics.length; from += topicsPerRequest) {
    const some = topics.slice(from, from + topicsPerRequest);
    const resources = some.map(({ name }): ConfigResource => ({ type: resourceType.topic, name }));
    const configs = await orErrorText(describeConfigs(client, resources));
    for (const [at, topic] of some.entries()) {
      described.push({
        ...topic,
        configs: typeof configs === 'string' ? configs : withoutDefaults(configs[at]!, configSource.topic),
      });
    }
  }
  return described;
}

/** Offset commit metadata is application data, so it is omitted. */
async function groupsOf(client: Client): Promise<object[]> {
  const listed = (await client.admin.listGroups()).visible;
  const groups: object[] = [];
  for (const group of listed.slice(0, maxGroups)) {
    const { groupId } = group;
    const offsets = groupOffsets(client, groupId).then((all) => all.map(({ metadata: _, ...rest }) => rest));
    const parts = [describeGroup(client, groupId), offsets, rebalancesOf(client, groupId)];
    const [description, committed, rebalances] = await Promise.all(parts.map(orErrorText<unknown>));
    groups.push({ ...group, description, committed, rebalances });
  }
  return [...groups, ...listed.slice(maxGroups)];
}

/** An error for one item does not fail the others. */
function orErrorText<T>(response: Promise<T>): Promise<T | string> {
  return response.catch((error: unknown) => {
    if (error instanceof KafkaError) return error.message;
    throw error;
  });
}
