import type { NodeId } from '../base/brands.ts';
import { countdown } from '../base/countdown.ts';
import { errorCode } from '../protocol/errors.ts';
import { readerId } from '../protocol/fetch-reader.ts';
import { apiKey, encode, highestVersion, lowestVersion } from '../protocol/generated/list-offsets-request.js';
import { decode } from '../protocol/generated/list-offsets-response.js';
import { askOwners, locatePartition, type OwnerItem } from './ask-owners.ts';
import type { ListOffsetsItem, ListOffsetsResult } from './partition-requests.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** A request for one partition's high watermark. Each partition appears only once. */
export interface EndOffsetRequest {
  readonly topic: string;
  readonly partition: number;
  onResponse(errorCode: number, offset: number): void;
}

const codecs = { apiKey, lowestVersion, highestVersion, encode, decode };
const latest = -1;
const timeoutMs = 30_000;

/** Asks the leaders of partitions, on this node or on others, for their high watermarks. */
export function findLogEnds(
  services: BrokerServices,
  request: Request,
  requests: readonly EndOffsetRequest[],
  done: () => void,
): void {
  const { topics, partitions } = services;
  const items: OwnerItem<ListOffsetsItem, ListOffsetsResult>[] = [];
  const elsewhere: (EndOffsetRequest & { readonly leader: NodeId })[] = [];
  for (const request of requests) {
    const topicRow = topics.findByNameString(request.topic);
    const place = locatePartition(services, topicRow, request.partition);
    if (typeof place !== 'number') {
      const { owner, row, topicGeneration } = place;
      items.push({
        owner,
        item: { row, topicGeneration, currentLeaderEpoch: -1, timestampMs: latest },
        onResponse: (response) =>
          request.onResponse(response?.errorCode ?? errorCode.LEADER_NOT_AVAILABLE, response?.offset ?? -1),
      });
    } else if (place === errorCode.UNKNOWN_TOPIC_OR_PARTITION) request.onResponse(place, -1);
    else elsewhere.push({ ...request, leader: partitions.leader(topics.partitionRow(topicRow, request.partition)) });
  }
  const byLeader = Map.groupBy(elsewhere, ({ leader }) => leader);
  const one = countdown(byLeader.size + 1, done);
  for (const [leader, some] of byLeader) askLeader(services, leader, some, one);
  askOwners(services, request, {
    items,
    ask: (some) => ({ kind: 'listOffsets', items: some, readCommitted: false, replicaId: readerId.consumer }),
    done: one,
  });
}

function askLeader(
  services: BrokerServices,
  leader: NodeId,
  requests: readonly EndOffsetRequest[],
  done: () => void,
): void {
  const topics = Array.from(
    Map.groupBy(requests, ({ topic }) => topic),
    ([name, some]) => ({
      name,
      partitions: some.map(({ partition }) => ({ partitionIndex: partition, timestamp: BigInt(latest) })),
    }),
  );
  services.callBroker(leader, codecs, { replicaId: readerId.consumer, topics, timeoutMs }, (response) => {
    const responses = new Map(
      response?.topics.flatMap(({ name, partitions }) =>
        partitions.map((each) => [`${each.partitionIndex} ${name}`, each]),
      ),
    );
    for (const { topic, partition, onResponse } of requests) {
      const response = responses.get(`${partition} ${topic}`);
      onResponse(response?.errorCode ?? errorCode.LEADER_NOT_AVAILABLE, Number(response?.offset ?? -1));
    }
    done();
  });
}
