import type { NodeId } from '../base/brands.ts';
import { countdown } from '../base/countdown.ts';
import { readerId } from '../base/fetch-reader.ts';
import { errorCode } from '../protocol/errors.ts';
import { apiKey, encode, highestVersion, lowestVersion } from '../protocol/generated/list-offsets-request.js';
import { decode } from '../protocol/generated/list-offsets-response.js';
import { askOwners, type OwnerItem, placeOf } from './ask-owners.ts';
import type { ListOffsetsAnswer, ListOffsetsItem } from './partition-questions.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** A partition whose high watermark is wanted. It is named once. */
export interface EndQuestion {
  readonly topic: string;
  readonly partition: number;
  answered(errorCode: number, offset: number): void;
}

const codecs = { apiKey, lowestVersion, highestVersion, encode, decode };
const latest = -1;
const timeoutMs = 30_000;

/** Asks the leaders of partitions, on this node or on others, for their high watermarks. */
export function findLogEnds(
  services: BrokerServices,
  request: Request,
  questions: readonly EndQuestion[],
  done: () => void,
): void {
  const { topics, partitions } = services;
  const items: OwnerItem<ListOffsetsItem, ListOffsetsAnswer>[] = [];
  const elsewhere: (EndQuestion & { readonly leader: NodeId })[] = [];
  for (const question of questions) {
    const topicRow = topics.findByNameString(question.topic);
    const place = placeOf(services, topicRow, question.partition);
    if (typeof place !== 'number') {
      const { owner, row, topicGeneration } = place;
      items.push({
        owner,
        item: { row, topicGeneration, currentLeaderEpoch: -1, timestampMs: latest },
        answered: (answer) =>
          question.answered(answer?.errorCode ?? errorCode.LEADER_NOT_AVAILABLE, answer?.offset ?? -1),
      });
    } else if (place === errorCode.UNKNOWN_TOPIC_OR_PARTITION) question.answered(place, -1);
    else elsewhere.push({ ...question, leader: partitions.leader(topics.partitionRow(topicRow, question.partition)) });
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
  questions: readonly EndQuestion[],
  done: () => void,
): void {
  const topics = Array.from(
    Map.groupBy(questions, ({ topic }) => topic),
    ([name, some]) => ({
      name,
      partitions: some.map(({ partition }) => ({ partitionIndex: partition, timestamp: BigInt(latest) })),
    }),
  );
  services.callBroker(leader, codecs, { replicaId: readerId.consumer, topics, timeoutMs }, (response) => {
    const answers = new Map(
      response?.topics.flatMap(({ name, partitions }) =>
        partitions.map((each) => [`${each.partitionIndex} ${name}`, each]),
      ),
    );
    for (const { topic, partition, answered } of questions) {
      const answer = answers.get(`${partition} ${topic}`);
      answered(answer?.errorCode ?? errorCode.LEADER_NOT_AVAILABLE, Number(answer?.offset ?? -1));
    }
    done();
  });
}
