import type { PartitionRow } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { PartitionResponse, ProducerState } from '../../protocol/generated/describe-producers-response.js';
import type { Init } from '../../protocol/types.ts';
import { askOwners, locatePartition, type OwnerItem, type PartitionLocation } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { ProducerDescription, ProducersItem, ProducersResponse } from '../partition-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * DescribeProducers, version 0 (KIP-664): the producers that a partition's leader knows, in no particular order. If a
 * partition has many, its owner is asked several times; producers that come or go meanwhile may be missed.
 */
interface Described {
  readonly partitionIndex: number;
  errorCode: number;
  errorMessage: string | null;
  activeProducers: Init<ProducerState>[];
}

interface PartitionQuery {
  readonly place: PartitionLocation;
  readonly into: Described;
}

export const handleDescribeProducers: HandlerOf<'DescribeProducers'> = (request, context, services, respond) => {
  const asked = new Map<PartitionRow, PartitionQuery>();
  const again: { into: Described; first: Described }[] = [];
  const topics = request.topics.map(({ name, partitionIndexes }) => {
    const topicRow = services.topics.findByNameString(name);
    const problem = topicProblem(name, topicRow);
    const partitions = partitionIndexes.map((partitionIndex): Init<PartitionResponse> => {
      const into: Described = { partitionIndex, errorCode: 0, errorMessage: null, activeProducers: [] };
      if (problem !== null) return Object.assign(into, problem);
      const place = locatePartition(services, topicRow, partitionIndex);
      const known = typeof place === 'number' ? undefined : asked.get(place.row);
      if (typeof place === 'number') into.errorCode = place;
      else if (known === undefined) asked.set(place.row, { place, into });
      else again.push({ into, first: known.into });
      return into;
    });
    return { name, partitions };
  });
  queryProducers(services, context, [...asked.values()], 0, () => {
    copyToDuplicates(again);
    respond({ topics });
  });
};

/** A repeated partition is described again, but only up to a limit: a small request must not cause a huge response. */
function copyToDuplicates(again: readonly { into: Described; first: Described }[]): void {
  let left: number = limits.producersRepeated;
  for (const { into, first } of again) {
    left -= first.activeProducers.length;
    if (left < 0) {
      into.errorCode = errorCode.INVALID_REQUEST;
      into.errorMessage = 'The partition appears too many times in the request.';
    } else {
      into.errorCode = first.errorCode;
      into.activeProducers = first.activeProducers;
    }
  }
}

function topicProblem(name: string, topicRow: number): { errorCode: number; errorMessage: string } | null {
  if (topicRow >= 0) return null;
  const problem = topicNameProblem(name);
  if (problem !== null) {
    return { errorCode: errorCode.INVALID_TOPIC_EXCEPTION, errorMessage: `Topic name is invalid: ${problem}` };
  }
  const code = errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return { errorCode: code, errorMessage: errorMessage(code) };
}

/** Asks for the producers after the first `skip` of each partition, and asks again for partitions that have more. */
function queryProducers(
  services: BrokerServices,
  context: Request,
  asked: readonly PartitionQuery[],
  skip: number,
  done: () => void,
): void {
  const unfinished: PartitionQuery[] = [];
  const items = asked.map((one): OwnerItem<ProducersItem, ProducersResponse> => {
    const { place, into } = one;
    return {
      owner: place.owner,
      item: { row: place.row, topicGeneration: place.topicGeneration, skip },
      onResponse: (response) => {
        if (response === undefined || response.errorCode !== 0) {
          into.errorCode = response?.errorCode ?? errorCode.NOT_LEADER_OR_FOLLOWER;
          into.activeProducers = [];
          return;
        }
        for (const producer of response.producers) into.activeProducers.push(stateOf(producer));
        if (response.producers.length >= limits.producersPerResponse) unfinished.push(one);
      },
    };
  });
  askOwners(services, context, {
    items,
    itemsPerMessage: 1,
    ask: (some) => ({ kind: 'producers', items: some }),
    done: () => {
      if (unfinished.length === 0) done();
      else queryProducers(services, context, unfinished, skip + limits.producersPerResponse, done);
    },
  });
}

function stateOf(producer: ProducerDescription): Init<ProducerState> {
  return {
    producerId: BigInt(producer.producerId),
    producerEpoch: producer.producerEpoch,
    lastSequence: producer.lastSequence,
    lastTimestamp: BigInt(producer.lastTimestampMs),
    coordinatorEpoch: producer.coordinatorEpoch,
    currentTxnStartOffset: BigInt(producer.currentTxnStartOffset),
  };
}
