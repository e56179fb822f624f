import { addressText } from '#client/addresses.ts';
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import { addUp, clientKey, type LoadRates, loadRates, readLoad } from '#client/load.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type {
  BrokerLoad,
  ClientTraffic,
  GroupTotals,
  PartitionTraffic,
  Traffic,
} from '#engine/protocol/load-report.ts';

export interface BrokerOverview {
  readonly node: number;
  readonly address: string;
  /** Null if unavailable, with the reason in `problem`. */
  readonly load: Omit<LoadRates, 'partitions' | 'clients' | 'groups'> | null;
  readonly problem: string | null;
}

/** A snapshot of a cluster. Bytes and requests are per second, and lists are sorted busiest first. */
export interface Overview {
  readonly time: string;
  readonly clusterId: string;
  readonly brokers: readonly BrokerOverview[];
  readonly partitions: readonly (PartitionTraffic & { readonly node: number })[];
  readonly clients: readonly ClientTraffic[];
  readonly groups: readonly GroupTotals[];
}

/** Exceeds the time that a broker waits for partition leaders when it computes group lag. */
const timeoutMs = 10_000;

/** Reads the load of all brokers. Each overview covers the time since the one before, so the first has no rates. */
export class ClusterMonitor {
  private readonly client: Client;
  private readonly last = new Map<number, BrokerLoad>();

  constructor(client: Client) {
    this.client = client;
  }

  /** Throws KafkaError or NoResponse if the cluster itself cannot be described. */
  async next(): Promise<Overview> {
    const cluster = await this.client.call(apiKey.DescribeCluster, { includeFencedBrokers: true }, { timeoutMs });
    throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
    const nodes = cluster.brokers.toSorted((a, b) => a.brokerId - b.brokerId);
    const read = nodes.map(async ({ brokerId: node, host, port, isFenced }) => ({
      node,
      address: addressText({ host, port }),
      rates: isFenced ? 'fenced: stopped, starting or unreachable' : await this.ratesOf(node),
    }));
    return { time: new Date().toISOString(), clusterId: cluster.clusterId, ...overviewOf(await Promise.all(read)) };
  }

  /** The rates, or why there are none. */
  private async ratesOf(node: number): Promise<LoadRates | string> {
    try {
      const load = await readLoad(this.client, node, { withGroups: true, timeoutMs });
      if (load === null) return 'does not report load: it is Apache Kafka';
      const rates = loadRates(this.last.get(node) ?? load, load);
      this.last.set(node, load);
      return rates;
    } catch (error) {
      const isRefused = error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED;
      if (isRefused || !(error instanceof KafkaError || error instanceof NoResponse)) throw error;
      return error.message;
    }
  }
}

export interface BrokerReading {
  readonly node: number;
  readonly address: string;
  readonly rates: LoadRates | string;
}

export function overviewOf(readings: readonly BrokerReading[]): Omit<Overview, 'time' | 'clusterId'> {
  const known = readings.flatMap(({ node, rates }) => (typeof rates === 'string' ? [] : [{ node, ...rates }]));
  const partitions = known.flatMap(({ node, partitions: own }) => own.map((each) => ({ ...each, node })));
  const clients = known.flatMap((broker) => broker.clients);
  return {
    brokers: readings.map(({ node, address, rates }) => {
      if (typeof rates === 'string') return { node, address, load: null, problem: rates };
      const { partitions: _partitions, clients: _clients, groups: _groups, ...load } = rates;
      return { node, address, load, problem: null };
    }),
    // A partition that is also read from followers is shown under the broker that receives its writes.
    partitions: addUp(
      partitions.sort((a, b) => b.bytesIn - a.bytesIn),
      partitionName,
    ).sort(busiestFirst),
    clients: addUp(clients, clientKey).sort(busiestFirst),
    groups: mergeGroupTotals(known.flatMap((broker) => broker.groups)),
  };
}

const busiestFirst = (a: Traffic, b: Traffic): number => b.bytesIn + b.bytesOut - a.bytesIn - a.bytesOut;

/** The partitions of a share group are spread over the brokers. */
function mergeGroupTotals(parts: readonly GroupTotals[]): GroupTotals[] {
  const greater = (a: number | null, b: number | null) => (a === null || b === null ? (a ?? b) : Math.max(a, b));
  const join = (a: GroupTotals, b: GroupTotals): GroupTotals => ({
    ...a,
    members: greater(a.members, b.members),
    records: a.records + b.records,
    seconds: greater(a.seconds, b.seconds),
  });
  const groups = [...Map.groupBy(parts, ({ group }) => group).values()].map((same) => same.reduce(join));
  return groups.sort(
    (a, b) => (b.seconds ?? 0) - (a.seconds ?? 0) || b.records - a.records || (a.group < b.group ? -1 : 1),
  );
}
