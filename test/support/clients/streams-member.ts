import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { until } from '../nodes/until.ts';
import { reading, StreamsThread } from './streams-threads.ts';

/** Creates a streams group whose only member reads a topic. The member stays until its session expires. */
export async function joinAsStreams(client: Client, group: string, topic: string): Promise<void> {
  const topology = { epoch: 0, subtopologies: [reading('0', [topic])] };
  const thread = new StreamsThread({ groupId: group, memberId: 'a-member' }, { topology, processId: 'a-process' });
  await until(async () => {
    const response = await client.call(apiKey.StreamsGroupHeartbeat, thread.heartbeat(), { coordinatorOf: { group } });
    assert.equal(response.errorCode, 0, response.errorMessage ?? '');
    thread.hear(response);
    return thread.told.size > 0;
  });
}
