/** Answers to the tagged fields that only Millrace knows. Requests without them go to the API's own handler. */
import { errorCode } from '../../protocol/errors.ts';
import type { DescribeLogDirsRequest } from '../../protocol/generated/describe-log-dirs-request.js';
import type { DescribeLogDirsResponse } from '../../protocol/generated/describe-log-dirs-response.js';
import type { ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import type { ListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import { loadField, readLoadQuestion } from '../../protocol/load-report.ts';
import { tierField } from '../../protocol/tier-report.ts';
import { numbersField, positionsPerRequest, readNumbersField, type Unread } from '../../protocol/unread-times.ts';
import type { Handle } from '../api.ts';
import type { BrokerServices } from '../services.ts';

type DescribeLogDirs = Handle<DescribeLogDirsRequest, DescribeLogDirsResponse, BrokerServices>;
type ListOffsets = Handle<ListOffsetsRequest, ListOffsetsResponse, BrokerServices>;

/** A request for the load gets no directories. */
export function orLoad(handle: DescribeLogDirs): DescribeLogDirs {
  return (request, context, services, respond) => {
    const question = readLoadQuestion(request.unknownTaggedFields);
    if (question === null || services.watch === undefined) handle(request, context, services, respond);
    else
      services.watch.load(question.withGroups, (load) =>
        respond({ results: [], unknownTaggedFields: loadField.write(load) }),
      );
  };
}

/** Nor does a request for the status of tiered storage. */
export function orTierStatus(handle: DescribeLogDirs): DescribeLogDirs {
  return (request, context, services, respond) => {
    if (!tierField.isAsked(request.unknownTaggedFields) || services.watch === undefined) {
      handle(request, context, services, respond);
      return;
    }
    services.watch.tierStatus((answer) =>
      respond({ results: [], unknownTaggedFields: answer === null ? [] : tierField.write(answer) }),
    );
  };
}

/** A request in which every partition names offsets gets the ends of the partitions, with the times of the offsets. */
export function orUnreadTimes(handle: ListOffsets): ListOffsets {
  return (request, context, services, respond) => {
    const asked = offsetsAsked(request);
    if (asked === null || services.watch === undefined) {
      handle(request, context, services, respond);
      return;
    }
    const positions = asked.flatMap(({ name: topic, partitions }) =>
      partitions.flatMap(({ partition, offsets }) => offsets.map((offset) => ({ topic, partition, offset }))),
    );
    services.watch.unreadHere(positions, (unread) => {
      const left = unread.values();
      const topics = asked.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partition, offsets }) =>
          answerOf(
            partition,
            Array.from(offsets, () => left.next().value!),
          ),
        ),
      }));
      respond({ topics });
    });
  };
}

interface AskedTopic {
  readonly name: string;
  readonly partitions: { readonly partition: number; readonly offsets: readonly number[] }[];
}

/** Null: a partition names no offsets, or all together name too many. */
function offsetsAsked({ topics }: ListOffsetsRequest): AskedTopic[] | null {
  const asked: AskedTopic[] = [];
  let count = 0;
  for (const { name, partitions } of topics) {
    const topic: AskedTopic = { name, partitions: [] };
    for (const { partitionIndex: partition, unknownTaggedFields } of partitions) {
      const offsets = readNumbersField(unknownTaggedFields);
      count += offsets.length;
      if (offsets.length === 0 || count > positionsPerRequest) return null;
      topic.partitions.push({ partition, offsets });
    }
    asked.push(topic);
  }
  return count === 0 ? null : asked;
}

function answerOf(partitionIndex: number, answers: readonly (Unread | number)[]) {
  const refusal = answers.find((answer) => typeof answer === 'number');
  if (refusal !== undefined) return { partitionIndex, errorCode: refusal };
  const unread = answers as readonly Unread[];
  return {
    partitionIndex,
    errorCode: errorCode.NONE,
    offset: BigInt(unread[0]!.endOffset),
    unknownTaggedFields: numbersField(unread.map(({ timestampMs }) => timestampMs)),
  };
}
