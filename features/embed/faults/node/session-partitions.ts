import type { BrokerServices } from '#engine/broker/services.ts';
import { reservedUuid } from '#engine/protocol/uuid.ts';
import { type ApiName, type Fields, indexOf, listIn } from '../api-shapes.ts';

interface SessionEntry {
  /** The topic's name or id, whichever the session uses. */
  readonly topic: string;
  readonly partition: number;
}

/** An incremental fetch lists only changes. This expands the request to all partitions of its session. */
export function withSessionPartitions(api: ApiName, request: Fields, services: BrokerServices): Fields {
  if (api === 'Fetch' && (request.sessionEpoch as number) > 0) {
    const session = services.fetchSessions.get(request.sessionId as number);
    return session === undefined ? request : withEntries(request, session.partitions.values(), session.usesTopicIds);
  }
  if (api !== 'ShareFetch' || request.shareSessionEpoch === 0) return request;
  const session = services.shares.sessions.get(request.groupId as string, request.memberId as string);
  const fetched = [...(session?.partitions.values() ?? [])].filter(({ isForgotten }) => !isForgotten);
  return withEntries(
    request,
    fetched.map(({ topicId, partition }) => ({ topic: topicId, partition })),
    true,
  );
}

function withEntries(request: Fields, entries: Iterable<SessionEntry>, usesTopicIds: boolean): Fields {
  const indexes = new Map<string, Set<number>>();
  const indexesOf = (topic: string): Set<number> => indexes.get(topic) ?? indexes.set(topic, new Set()).get(topic)!;
  const keyOf = (topic: Fields): string => (usesTopicIds ? topic.topicId : topic.topic) as string;
  for (const { topic, partition } of entries) indexesOf(topic).add(partition);
  for (const topic of listIn(request, 'topics')) {
    for (const partition of listIn(topic, 'partitions')) indexesOf(keyOf(topic)).add(indexOf(partition));
  }
  for (const topic of listIn(request, 'forgottenTopicsData')) {
    for (const partition of listIn<number>(topic, 'partitions')) indexesOf(keyOf(topic)).delete(partition);
  }
  const topics = [...indexes]
    .filter(([, partitions]) => partitions.size > 0)
    .map(([key, partitions]) => ({
      ...(usesTopicIds ? { topic: '', topicId: key } : { topic: key, topicId: reservedUuid.zero }),
      partitions: [...partitions],
    }));
  return { ...request, topics };
}
