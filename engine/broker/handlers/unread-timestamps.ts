/** The extension of ListOffsets from which the time lag of consumers is computed. */
import { errorCode } from '../../protocol/errors.ts';
import type { ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import { positionsPerRequest, type UnreadInfo } from '../../protocol/unread-times.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * If the request lists offsets for every partition, the response has the end offsets and the timestamps at the listed
 * offsets.
 */
export function withUnreadTimestamps(handle: HandlerOf<'ListOffsets'>): HandlerOf<'ListOffsets'> {
  return (request, context, services, respond) => {
    const asked = requestedOffsets(request);
    if (asked === null || services.monitoring === undefined) {
      handle(request, context, services, respond);
      return;
    }
    const positions = asked.flatMap(({ name: topic, partitions }) =>
      partitions.flatMap(({ partition, offsets }) => offsets.map((offset) => ({ topic, partition, offset }))),
    );
    services.monitoring.localUnread(positions, (unread) => {
      const left = unread.values();
      const topics = asked.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partition, offsets }) =>
          responseOf(
            partition,
            Array.from(offsets, () => left.next().value!),
          ),
        ),
      }));
      respond({ topics });
    });
  };
}

interface RequestedTopic {
  readonly name: string;
  readonly partitions: { readonly partition: number; readonly offsets: readonly number[] }[];
}

/** Returns null if any partition has no offsets, or if the total exceeds the limit. */
function requestedOffsets({ topics }: ListOffsetsRequest): RequestedTopic[] | null {
  const asked: RequestedTopic[] = [];
  let count = 0;
  for (const { name, partitions } of topics) {
    const topic: RequestedTopic = { name, partitions: [] };
    for (const { partitionIndex: partition, unreadOffsets: offsets = [] } of partitions) {
      count += offsets.length;
      if (offsets.length === 0 || count > positionsPerRequest) return null;
      topic.partitions.push({ partition, offsets: offsets.map(Number) });
    }
    asked.push(topic);
  }
  return count === 0 ? null : asked;
}

function responseOf(partitionIndex: number, responses: readonly (UnreadInfo | number)[]) {
  const code = responses.find((response) => typeof response === 'number');
  if (code !== undefined) return { partitionIndex, errorCode: code };
  const unread = responses as readonly UnreadInfo[];
  return {
    partitionIndex,
    errorCode: errorCode.NONE,
    offset: BigInt(unread[0]!.endOffset),
    unreadTimestamps: unread.map(({ timestampMs }) => BigInt(timestampMs)),
  };
}
