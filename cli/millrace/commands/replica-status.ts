import type { Client } from '../../../client/client.ts';
import { listingGaps } from '../../../client/listing.ts';
import { registeredBrokers } from '../../../client/registered-brokers.ts';
import { apiKey } from '../../../engine/protocol/api-table.ts';
import type { Obstacle } from '../doctor/advice.ts';

const namedCount = 5;

/** Replicas that are offline although their broker runs: their logs are damaged, or their log directory has failed. */
export async function offlineReplicas(client: Client): Promise<Obstacle[]> {
  const { brokers, topics } = await client.call(apiKey.Metadata, { topics: null });
  const byBroker = new Map(brokers.map(({ nodeId }): [number, string[]] => [nodeId, []]));
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, offlineReplicas: ids } of partitions) {
      for (const id of ids) byBroker.get(id)?.push(`${name}-${partitionIndex}`);
    }
  }
  return [...byBroker].flatMap(([id, names]) => {
    if (names.length === 0) return [];
    const more = names.length > namedCount ? ` and ${names.length - namedCount} more` : '';
    const what = `Broker ${id} runs, but its replicas of ${names.slice(0, namedCount).join(', ')}${more} are offline.`;
    const advice =
      "The broker's log names the cause. A replica that has lost records is refilled when another broker leads; if none can, restore its files or restart the broker to accept the loss.";
    return [{ what, advice }];
  });
}

export async function downBrokers(client: Client): Promise<Obstacle[]> {
  const { brokers } = await registeredBrokers(client);
  return brokers
    .filter(({ isFenced }) => isFenced)
    .map(({ brokerId: id }) => ({
      what: `Broker ${id} is down.`,
      advice: `Start it, or remove it with \`millrace node drain ${id} --remove\`.`,
    }));
}

export async function hiddenTopics(client: Client): Promise<Obstacle[]> {
  const advice = 'The partition counts and the checks cover only the topics that you can see.';
  return (await listingGaps(client, 'Topic')).map((what) => ({ what, advice }));
}
