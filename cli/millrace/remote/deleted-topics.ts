import type { Client } from '#client/client.ts';
import { writeRemoteEvents } from '#client/remote-metadata.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { changeEvent } from '#engine/remote/metadata-records.ts';
import { type RemoteSegment, segmentState, withState } from '#engine/remote/segment-metadata.ts';
import type { TierView } from './compare.ts';

/**
 * Brokers keep the segments of a topic whose deletion none of them has seen. This begins the deletion for the claimed
 * topics that no longer exist, which the brokers then finish. Returns those segments.
 */
export async function releaseDeletedTopics(
  client: Client,
  { catalog }: TierView,
  claimedTopicIds: ReadonlySet<string>,
): Promise<RemoteSegment[]> {
  const claimed = [...catalog.partitions()]
    .flatMap(({ segments }) => segments)
    .filter(({ topicId, state }) => claimedTopicIds.has(topicId) && state < segmentState.deleteStarted);
  if (claimed.length === 0) return [];
  // A listing also leaves out the topics that the user may not describe, so each is asked for by its ID.
  const asked = [...new Set(claimed.map(({ topicId }) => topicId))].map((topicId) => ({ topicId, name: null }));
  const { topics } = await client.call(apiKey.Metadata, { topics: asked, allowAutoTopicCreation: false });
  const gone = new Set(
    topics.filter((each) => each.errorCode === errorCode.UNKNOWN_TOPIC_ID).map((each) => each.topicId),
  );
  const released = claimed.filter(({ topicId }) => gone.has(topicId));
  const events = released.map((each) =>
    changeEvent(withState(each, segmentState.deleteStarted, each.brokerId, Date.now())),
  );
  await writeRemoteEvents(client, events);
  return released;
}
