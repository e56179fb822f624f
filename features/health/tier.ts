import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { remoteMetadataPartitions } from '#client/remote-metadata.ts';
import { readTierStatus } from '#client/tier-status.ts';
import { defaultReplicaCount } from '#engine/base/replication-factor.ts';
import { remoteMetadataTopic } from '#engine/metadata/image/states.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { type TierProblem, type TierStatus, tierFailureMessage } from '#engine/protocol/tier-report.ts';
import type { Diagnostic } from '../common/diagnostic.ts';

type Row = Readonly<Record<string, string | number>>;

const waitMs = 15_000;

/** Advice by failure reason. */
const advices: Readonly<Record<string, string>> = {
  forbidden: 'Check the credentials and permissions that the broker has for the store.',
  full: 'Make room in the store, or raise its quota.',
  throttled: 'The store is throttling requests: lower remote.log.manager.copier.thread.pool.size.',
  unreachable: 'Check that the store is running, and that the broker can reach it.',
  missing: 'Run `millrace remote check` to see which objects are gone.',
  damaged: 'Run `millrace remote check`; the store is losing or corrupting data.',
  unlisted:
    'Run `millrace remote rebuild` to list the segments again. If their objects are gone, accept the loss with kafka-delete-records.sh.',
  shared: 'Give each cluster its own prefix, with a copy of its objects. Then restart the brokers that delete nothing.',
  refused: 'Check the rsm.config keys of the broker.',
};

/** A row for each broker with tiered storage; none in a cluster that has never had a tiered topic. */
export async function describeTier(
  client: Client,
  brokers: readonly number[],
): Promise<{ rows: Row[]; warnings: Diagnostic[] }> {
  if ((await remoteMetadataPartitions(client)) === 0) return { rows: [], warnings: [] };
  const responses = await Promise.all(brokers.map((node) => describeBroker(client, node)));
  return { rows: responses.flatMap(({ rows }) => rows), warnings: responses.flatMap(({ warnings }) => warnings) };
}

export async function tierWarnings(client: Client): Promise<Diagnostic[]> {
  return (await describeTier(client, await client.admin.nodes())).warnings;
}

async function describeBroker(client: Client, node: number): Promise<{ rows: Row[]; warnings: Diagnostic[] }> {
  try {
    const status = await readTierStatus(client, node, waitMs);
    if (status === null) return { rows: [], warnings: [] };
    return { rows: [rowOf(node, status)], warnings: status.problems.map((problem) => warningOf(node, problem)) };
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    return {
      rows: [],
      warnings: [
        { what: `Broker ${node} did not report its tiered storage status.`, advice: error.message, isUnknown: true },
      ],
    };
  }
}

function rowOf(node: number, { address, prefix, total }: TierStatus): Row {
  const { segmentCount: segments, sizeBytes: bytes, copyLagSegments: toCopy, deleteLagSegments: toDelete } = total;
  return { node, tier: address + prefix, segments, bytes, toCopy, toDelete };
}

function warningOf(node: number, { work, reason, message, sinceMs }: TierProblem): Diagnostic {
  return {
    what: `On broker ${node}, since ${new Date(sinceMs).toISOString()}, ${tierFailureMessage({ work, reason })}: ${message}`,
    advice: `${advices[reason] ?? "See the broker's log for details."} The broker keeps trying.`,
    broker: node,
  };
}

/** A topic whose replication factor was set keeps it when the cluster grows. */
export async function remoteMetadataReplication(client: Client, { server }: { server: string }): Promise<Diagnostic[]> {
  if ((await remoteMetadataPartitions(client)) === 0) return [];
  const { partitions } = await client.admin.topic(remoteMetadataTopic);
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  const replicaCount = Math.min(...partitions.map(({ replicas }) => replicas.length));
  const wanted = defaultReplicaCount(brokers.length);
  if (replicaCount >= wanted) return [];
  const what = `${remoteMetadataTopic} has a replication factor of ${replicaCount}, and tiered segments cannot be read without it.`;
  return [
    {
      what,
      advice: `Raise it to ${wanted} with \`millrace topic add-replicas ${remoteMetadataTopic} --server ${server}\`.`,
    },
  ];
}
