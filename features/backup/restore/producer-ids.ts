import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { advanceProducerIds } from '../../common/producer-ids.ts';

/** For a restore that creates no topic. Returns a warning if the cluster refuses a step, otherwise null. Throws NoResponse. */
export async function skipProducerIds(client: Client, nextProducerId: bigint): Promise<string | null> {
  try {
    return await advanceProducerIds(client, nextProducerId);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return `New producers may get the ids of those that outlived the lost cluster, so restart these: ${error.message}`;
  }
}
