import { setTimeout as sleep } from 'node:timers/promises';
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { loadRates, readLoad } from '#client/load.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorMessage } from '#engine/protocol/errors.ts';
import { sumOf } from '../../balance/model.ts';
import { Surveyor } from '../../balance/survey.ts';
import type { Route } from '../http/route.ts';
import { clientAllowedTo } from './cluster-access.ts';
import type { ConsoleServices } from './services.ts';

/** A broker that has just failed must not hold up the page for the others. */
const timeoutMs = 5000;
const loadSampleMs = 1000;

/** What each broker reports about itself. A broker that does not respond has a `problem` instead. */
export function brokerRoutes(services: ConsoleServices): Route[] {
  const client = () => clientAllowedTo('Describe', services);
  return [
    {
      method: 'GET',
      path: '/console/api/brokers',
      summary: 'All registered brokers with their log directories and disk usage',
      handle: async () => brokers(await client()),
    },
    {
      method: 'GET',
      path: '/console/api/shards',
      summary: 'The load of each shard over one second; `shards` is null for Apache Kafka',
      handle: async () => shards(await client()),
    },
    {
      method: 'GET',
      path: '/console/api/delayed-records',
      summary: 'Pending delayed records and retries by partition, and the brokers that do not report them',
      handle: async () => delayedRecords(await client()),
    },
  ];
}

async function orProblem<Facts>(facts: Promise<Facts>): Promise<Facts | { problem: string }> {
  try {
    return await facts;
  } catch (error) {
    if (!isError(error)) throw error;
    return { problem: error.message };
  }
}

async function fromEachBroker<Facts>(client: Client, read: (node: number) => Promise<Facts>) {
  const nodes = (await client.admin.nodes()).sort((a, b) => a - b);
  return Promise.all(nodes.map(async (id) => ({ id, ...(await orProblem(read(id))) })));
}

async function brokers(client: Client): Promise<object[]> {
  const survey = await new Surveyor(client).survey();
  const partitions = [...survey.partitions.values()];
  return Promise.all(
    survey.brokers.map(async (broker) => ({
      ...broker,
      leaders: partitions.filter(({ leader }) => leader === broker.id).length,
      replicas: partitions.filter(({ replicas }) => replicas.includes(broker.id)).length,
      ...(broker.isUp && (await orProblem(disks(client, broker.id)))),
    })),
  );
}

async function disks(client: Client, node: number): Promise<object> {
  const response = await client.call(apiKey.DescribeLogDirs, { topics: null }, { node, timeoutMs });
  throwIfError(response.errorCode, `log directories of broker ${node}`);
  const known = (bytes: bigint): number | null => (bytes < 0n ? null : Number(bytes));
  const directories = response.results.map(({ logDir: path, topics, isCordoned, ...directory }) => {
    const replicas = topics.flatMap(({ partitions }) => partitions);
    return {
      path,
      problem: directory.errorCode === errorCode.NONE ? null : errorMessage(directory.errorCode),
      isCordoned,
      replicas: replicas.length,
      logBytes: sumOf(replicas, ({ partitionSize }) => Number(partitionSize)),
      totalBytes: known(directory.totalBytes),
      usableBytes: known(directory.usableBytes),
    };
  });
  return { directories };
}

function shards(client: Client): Promise<object[]> {
  return fromEachBroker(client, async (node) => {
    const before = await readLoad(client, node, { timeoutMs });
    if (before === null) return { shards: null };
    await sleep(loadSampleMs);
    const after = await readLoad(client, node, { timeoutMs });
    if (after === null) return { shards: null };
    const { shards: rates, handoffs, bytesIn, bytesOut } = loadRates(before, after);
    return { shards: rates, handoffs, bytesIn, bytesOut };
  });
}

async function delayedRecords(client: Client): Promise<object> {
  const reports = await fromEachBroker(client, async (node) => {
    const load = await readLoad(client, node, { timeoutMs });
    return { delayed: load?.shards.flatMap((shard) => shard?.delayed ?? []) ?? null };
  });
  const visible = new Set((await client.admin.listTopics()).visible.map(({ name }) => name));
  const down = (await registeredBrokers(client)).brokers
    .filter(({ isFenced }) => isFenced)
    .map(({ brokerId }) => brokerId);
  const all = reports.flatMap((each) => ('delayed' in each ? (each.delayed ?? []) : []));
  const partitions = all.filter(({ topic }) => visible.has(topic));
  return {
    partitions,
    hiddenPartitions: all.length - partitions.length,
    unsupportedBrokers: reports.filter((each) => 'delayed' in each && each.delayed === null).map(({ id }) => id),
    unavailableBrokers: [...new Set([...reports.filter((each) => 'problem' in each).map(({ id }) => id), ...down])],
  };
}
