/** Finds brokers that are down, replicas that are offline, and topics that the other checks cannot see. */
import type { Client } from '#client/client.ts';
import { listingGaps } from '#client/listing.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { Diagnostic } from '../common/diagnostic.ts';

const namedCount = 5;

function abbreviateList(names: readonly string[]): string {
  const more = names.length > namedCount ? ` and ${names.length - namedCount} more` : '';
  return `${names.slice(0, namedCount).join(', ')}${more}`;
}

export async function offlineReplicas(client: Client): Promise<Diagnostic[]> {
  const metadata = await client.call(apiKey.Metadata, { topics: null });
  return [...offlineOnRunningBrokers(metadata), ...leaderlessWithSurvivors(metadata)];
}

/** Leaderless partitions that an unclean election could recover. */
function leaderlessWithSurvivors({ brokers, topics }: MetadataResponse): Diagnostic[] {
  const running = new Set(brokers.map(({ nodeId }) => nodeId));
  const names = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(
        (each) =>
          each.leaderId < 0 && each.replicaNodes.some((id) => running.has(id) && !each.offlineReplicas.includes(id)),
      )
      .map(({ partitionIndex }) => `${name}-${partitionIndex}`),
  );
  if (names.length === 0) return [];
  const { host, port } = brokers[0];
  const server = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  return [
    {
      what: `There is no leader for ${abbreviateList(names)}, because only replicas outside the ISR are online.`,
      advice: `Start the broker that was last in sync. If its data is gone, run \`kafka-leader-election.sh --bootstrap-server ${server} --election-type unclean --all-topic-partitions\`, which loses the records that the new leaders lack.`,
    },
  ];
}

/** Replicas that are offline on a live broker, because of a corrupt log or a failed log directory. */
function offlineOnRunningBrokers({ brokers, topics }: MetadataResponse): Diagnostic[] {
  const byBroker = new Map(brokers.map(({ nodeId }): [number, string[]] => [nodeId, []]));
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, offlineReplicas: ids } of partitions) {
      for (const id of ids) byBroker.get(id)?.push(`${name}-${partitionIndex}`);
    }
  }
  return [...byBroker].flatMap(([id, names]) => {
    if (names.length === 0) return [];
    const what = `Broker ${id} is running, but its replicas of ${abbreviateList(names)} are offline.`;
    const advice =
      "If its disk was replaced, the replicas wait for a leader with their records: start the other brokers, or run an unclean election if none was in sync. Otherwise the broker's log names the cause. A replica that has lost records is refilled when another broker leads; if no other replica has survived, restore its files or restart the broker to accept the loss.";
    return [{ what, advice }];
  });
}

export async function downBrokers(client: Client): Promise<Diagnostic[]> {
  const { brokers } = await registeredBrokers(client);
  return brokers
    .filter(({ isFenced }) => isFenced)
    .map(({ brokerId: id }) => ({
      what: `Broker ${id} is down.`,
      advice: `Start it. If its disk is lost, replace it with \`millrace node bootstrap --replace\` or \`millrace node replace\`. To do without it, run \`millrace node drain ${id} --remove\`. If it is running, check its log for a hung disk.`,
    }));
}

export async function hiddenTopics(client: Client): Promise<Diagnostic[]> {
  const advice = 'The partition counts and the checks cover only the topics that you can see.';
  return (await listingGaps(client, 'Topic')).map((what) => ({ what, advice, isUnknown: true }));
}
