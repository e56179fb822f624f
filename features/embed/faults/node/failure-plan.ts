/** Builds a response in which the parts of the request that match a rule fail, and the others are served. */
import { errorCode as errorCodes, errorMessage } from '#engine/protocol/errors.ts';
import { type Fields, type ItemizedShape, indexOf, itemized, listIn } from '../api-shapes.ts';
import type { Matcher } from './matching.ts';

export interface FailurePlan {
  /** What the broker serves: the original request, part of it, or nothing. */
  readonly serve: 'all' | Fields | null;
  /** See `ExchangePort`. */
  readonly injectedError?: (topic: string, partition: number) => number;
  /** Adds the errors to the broker's response, or to an empty object if nothing was served. */
  complete(response: Fields): Fields;
}

type Item = Fields | string;

const injectedErrorText = (code: number): string => `${errorMessage(code)} (This error was injected by a fault rule.)`;

export function planFailure(matcher: Matcher, request: Fields, code: number): FailurePlan {
  const { api } = matcher;
  const amend = amendments[api];
  if (amend !== undefined) {
    return {
      serve: 'all',
      complete: (response) => {
        amend(matcher, response, code);
        return response;
      },
    };
  }
  const shape = itemized[api];
  if (shape === undefined) return { serve: null, complete: () => ({ errorCode: code }) };
  const { kept, failed } = split(matcher, shape, request, code);
  const complete = (response: Fields): Fields => replacePartitions(matcher, shape, response, failed);
  // Serve the whole request: a fetch session must see it unchanged, and this Produce error implies that the batch was
  // appended.
  if (api === 'Fetch' || (api === 'Produce' && code === errorCodes.NOT_ENOUGH_REPLICAS_AFTER_APPEND))
    return { serve: 'all', complete };
  // The partition itself rejects the batch, so that it holds back the producer's later batches until the retry.
  if (api === 'Produce' && code !== errorCodes.UNKNOWN_SERVER_ERROR) {
    const injectedError = (topic: string, partition: number) =>
      matcher.matchesTopic(topic) && matcher.matchesPartition(partition) ? code : 0;
    return { serve: 'all', injectedError, complete };
  }
  const hasRest = shape.request.some((name) => listIn(kept, name).length > 0);
  return {
    serve: hasRest ? kept : null,
    complete: (response) => ({ ...response, [shape.response]: merge(shape, listIn(response, shape.response), failed) }),
  };
}

/** The request without the items that fail, and the entries of the response for those. */
function split(matcher: Matcher, shape: ItemizedShape, request: Fields, code: number) {
  const kept: Fields = { ...request };
  const failed: Fields[] = [];
  for (const name of shape.request) {
    kept[name] = listIn<Item>(request, name).flatMap((item) => {
      if (!(shape.of === 'group' ? matcher.matchesGroup(item) : matcher.matchesTopic(item))) return [item];
      if (shape.partitions === undefined || typeof item === 'string') {
        // Most versions of the group APIs have no error message field.
        const text = shape.of === 'group' ? {} : { errorMessage: injectedErrorText(code) };
        failed.push({ ...identityOf(item), errorCode: code, ...text });
        return [];
      }
      const all = listIn<Fields | number>(item, shape.partitions.request);
      const failing = all.filter((each) => matcher.matchesPartition(each)).map((each) => failedPartition(each, code));
      if (failing.length > 0) failed.push({ ...identityOf(item), [shape.partitions.response]: failing });
      const rest = all.filter((each) => !matcher.matchesPartition(each));
      return rest.length === 0 ? [] : [{ ...item, [shape.partitions.request]: rest }];
    });
  }
  return { kept, failed };
}

/** The APIs use different names for the same field, so all are set and each encoder picks its own. */
function identityOf(item: Item): Fields {
  if (typeof item === 'string') return { name: item, groupId: item };
  const { name, topic, topicId, resourceType, resourceName } = item;
  return { name, topic, topicId, resourceType, resourceName };
}

function failedPartition(partition: Fields | number, code: number): Fields {
  const index = indexOf(partition);
  const offsets = { baseOffset: -1n, highWatermark: -1n, lowWatermark: -1n, records: new Uint8Array(0) };
  return { index, partition: index, partitionIndex: index, errorCode: code, partitionErrorCode: code, ...offsets };
}

/** Clients expect each topic once. */
function merge({ partitions }: ItemizedShape, served: readonly Fields[], failed: readonly Fields[]): Fields[] {
  if (partitions === undefined) return [...served, ...failed];
  const topics = new Map<string, Fields>();
  for (const topic of [...served, ...failed]) {
    const key = String(topic.name || topic.topic || topic.topicId);
    const earlier = listIn(topics.get(key) ?? {}, partitions.response);
    topics.set(key, { ...topic, [partitions.response]: [...earlier, ...listIn(topic, partitions.response)] });
  }
  return [...topics.values()];
}

function replacePartitions(
  matcher: Matcher,
  shape: ItemizedShape,
  response: Fields,
  failed: readonly Fields[],
): Fields {
  if (response.errorCode) return response;
  const field = shape.partitions!.response;
  const served = listIn(response, 'responses').flatMap((topic) => {
    const partitions = listIn(topic, field).filter(
      (each) => !matcher.matchesTopic(topic) || !matcher.matchesPartition(each),
    );
    return partitions.length === 0 ? [] : [{ ...topic, [field]: partitions }];
  });
  return { ...response, responses: merge(shape, served, failed) };
}

type Amend = (matcher: Matcher, response: Fields, code: number) => void;

const amendments: Readonly<Record<string, Amend | undefined>> = {
  Metadata(matcher, response, errorCode) {
    for (const topic of listIn(response, 'topics').filter((each) => matcher.matchesTopic(each))) {
      if (matcher.rule.partition === undefined) Object.assign(topic, { errorCode, partitions: [] });
      for (const partition of listIn(topic, 'partitions')) {
        if (matcher.matchesPartition(partition)) Object.assign(partition, { errorCode, leaderId: -1 });
      }
    }
  },
  OffsetFetch(matcher, response, errorCode) {
    const listed = listIn(response, 'groups');
    const groups = listed.length === 0 ? [response] : listed.filter(({ groupId }) => matcher.matchesGroup(groupId));
    for (const group of groups) {
      if (matcher.rule.topic === undefined) group.errorCode = errorCode;
      const topics = listIn(group, 'topics').filter((topic) => matcher.matchesTopic(topic));
      for (const partition of topics.flatMap((topic) => listIn(topic, 'partitions'))) {
        if (matcher.matchesPartition(partition)) Object.assign(partition, { errorCode, committedOffset: -1n });
      }
    }
  },
  FindCoordinator(matcher, response, errorCode) {
    const listed = listIn(response, 'coordinators');
    const found = listed.length === 0 ? [response] : listed.filter(({ key }) => matcher.matchesGroup(key));
    for (const each of found) Object.assign(each, { errorCode, nodeId: -1, host: '', port: -1 });
  },
};
