import type { Client } from '#client/client.ts';
import type { Call } from '../../http/route.ts';
import { object } from '../../http/shapes.ts';
import { chosenPartitions } from '../../shared/chosen-partitions.ts';
import { offsetsAt } from '../place-text.ts';
import { requiredText } from '../query.ts';
import { offsetsByPartition } from '../shapes.ts';

export const deleteRecordsBody = object({ offsets: offsetsByPartition });

/** Previews a deletion, with a row per partition for the offsets in [`from`, `to`). Throws HttpError. */
export async function plannedDeletions(client: Client, call: Call): Promise<object[]> {
  const topic = call.part('topic');
  const before = requiredText(call, 'before');
  const { partitions } = await client.admin.topic(topic);
  const places = chosenPartitions(partitions, call.count('partition')).map((each) => {
    return { topic, partition: each.partition };
  });
  const chosen = await offsetsAt(client, places, before);
  return chosen.map(({ partition, start, end, offset }) => ({ partition, from: start, to: offset, end }));
}
