import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeQuorumResponse } from '#engine/protocol/generated/describe-quorum-response.js';
import { CommandError } from '#features/common/command-error.ts';
import type { Servers } from '#features/common/connect.ts';
import { describeCluster } from '../../kit/describe-cluster.ts';
import { endpointText } from '../../kit/endpoint-text.ts';

type Partition = DescribeQuorumResponse['topics'][number]['partitions'][number];
type Replica = Partition['currentVoters'][number];

interface Quorum extends Partition {
  readonly leader: Replica;
  readonly nodes: DescribeQuorumResponse['nodes'];
}

/** Throws KafkaError, or CommandError without a leader. */
async function readQuorum(client: Client): Promise<Quorum> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const response = await client.call(apiKey.DescribeQuorum, { topics }, { controller: true });
  throwIfError(response.errorCode, 'DescribeQuorum', response.errorMessage);
  const partition = response.topics[0]?.partitions[0];
  if (partition === undefined) throw new CommandError('the response has no quorum information');
  throwIfError(partition.errorCode, 'DescribeQuorum', partition.errorMessage);
  const leader = partition.currentVoters.find(({ replicaId }) => replicaId === partition.leaderId);
  if (leader === undefined) throw new CommandError('the quorum has no leader at present');
  return { ...partition, leader, nodes: response.nodes };
}

/** `describe --status` */
export async function statusText(client: Client, servers: Servers): Promise<string> {
  const quorum = await readQuorum(client);
  const { clusterId } = await describeCluster(client, servers);
  const { leader, currentVoters } = quorum;
  const slowest = currentVoters.reduce((min, each) => (each.logEndOffset < min.logEndOffset ? each : min));
  const rows = {
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - slowest.logEndOffset,
    MaxFollowerLagTimeMs: lagTimeMs(leader, slowest),
    CurrentVoters: nodesText(quorum, currentVoters),
    CurrentObservers: nodesText(quorum, quorum.observers),
  };
  return Object.entries(rows)
    .map(([name, value]) => `${`${name}:`.padEnd(24)}${value}`)
    .join('\n');
}

function lagTimeMs(leader: Replica, slowest: Replica): bigint {
  if (leader === slowest) return 0n;
  const [now, then] = [leader.lastCaughtUpTimestamp, slowest.lastCaughtUpTimestamp];
  return now < 0n || then < 0n ? -1n : now - then;
}

/** `[{"id": 1, "directoryId": "…", "endpoints": ["CONTROLLER://host:9093"]}]` */
function nodesText({ nodes }: Quorum, replicas: readonly Replica[]): string {
  const texts = replicas.map(({ replicaId, replicaDirectoryId }) => {
    const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
    const endpoints = listeners.map(({ name, host, port }) => `"${endpointText(name, host, port)}"`);
    const parts = [
      `"id": ${replicaId}`,
      ...(replicaDirectoryId === zeroUuid ? [] : [`"directoryId": "${replicaDirectoryId}"`]),
      ...(endpoints.length === 0 ? [] : [`"endpoints": [${endpoints.join(', ')}]`]),
    ];
    return `{${parts.join(', ')}}`;
  });
  return `[${texts.join(', ')}]`;
}

const columns = [
  'NodeId',
  'DirectoryId',
  'LogEndOffset',
  'Lag',
  'LastFetchTimestamp',
  'LastCaughtUpTimestamp',
  'Status',
];

/** `describe --replication` */
export async function replicationText(client: Client, isHumanReadable: boolean): Promise<string> {
  const { leader, currentVoters, observers } = await readQuorum(client);
  const nowMs = isHumanReadable ? Date.now() : null;
  const row = (replica: Replica, status: string): string[] => [
    String(replica.replicaId),
    replica.replicaDirectoryId,
    String(replica.logEndOffset),
    String(leader.logEndOffset - replica.logEndOffset),
    timeText(replica.lastFetchTimestamp, nowMs, 'last fetch'),
    timeText(replica.lastCaughtUpTimestamp, nowMs, 'last caught up'),
    status,
  ];
  const followers = currentVoters.filter((each) => each !== leader);
  return table([
    columns,
    row(leader, 'Leader'),
    ...followers.map((each) => row(each, 'Follower')),
    ...observers.map((each) => row(each, 'Observer')),
  ]);
}

function timeText(timestamp: bigint, nowMs: number | null, what: string): string {
  if (timestamp < 0n) return '-1';
  if (nowMs === null) return String(timestamp);
  const agoMs = nowMs - Number(timestamp);
  if (agoMs >= 0) return `${agoMs} ms ago`;
  throw new CommandError(
    `Error while computing relative time, possible drift in system clock.\nCurrent timestamp is ${nowMs}, ${what} timestamp is ${timestamp}`,
  );
}

/** Cells as wide as the widest of their column, each with a tab after it. */
function table(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_cell, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.map((row) => row.map((cell, column) => `${cell.padEnd(widths[column]!)}\t`).join('')).join('\n');
}
