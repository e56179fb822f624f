import type { Client } from '../../../client/client.ts';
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
