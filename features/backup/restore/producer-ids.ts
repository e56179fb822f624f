import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { CommandError } from '../../common/command-error.ts';
import { advanceProducerIds } from '../../common/producer-ids.ts';

/**
 * For a restore that creates no topic. Returns a warning if a temporary topic remains, otherwise null. Throws
 * CommandError if no IDs were skipped, and NoResponse.
 */
export async function skipProducerIds(client: Client, nextProducerId: bigint): Promise<string | null> {
  try {
    return await advanceProducerIds(client, nextProducerId);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new CommandError(
      `Nothing was restored, because the lost cluster's producer IDs cannot be skipped: ${error.message}`,
    );
  }
}
