/**
 * A consumer's connections carry its creator's address. Host-based ACLs may differ if the user later calls from another
 * address, so permissions are rechecked with that caller's own client. Both functions throw KafkaError.
 */
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { unreadableTopics } from '#client/permitted.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';

/** A heartbeat needs Read on the group, and changes nothing for a member that does not exist. */
export async function requireGroupRead(client: Client, group: string): Promise<void> {
  const request = { groupId: group, generationId: -1, memberId: '' };
  const { errorCode: code } = await client.call(apiKey.Heartbeat, request, { coordinatorOf: { group } });
  if (code === errorCode.GROUP_AUTHORIZATION_FAILED) throw new KafkaError(code, `group ${group}`);
}

export async function requireTopicRead(client: Client, places: readonly { readonly topic: string }[]): Promise<void> {
  const [denied] = await unreadableTopics(client, places);
  if (denied !== undefined) throw new KafkaError(errorCode.TOPIC_AUTHORIZATION_FAILED, `topic ${denied}`);
}
