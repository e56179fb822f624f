/** Describes for the log the administrative changes that a broker makes without the controller. */
import type { apiKey } from '../protocol/api-table.ts';
import { errorCode } from '../protocol/errors.ts';
import type { Init } from '../protocol/types.ts';
import type { AdminChange } from '../security/event-log.ts';
import type { HandlerOf, MessagesOf } from './handler.ts';

type Describe<Name extends keyof typeof apiKey> = (
  response: Init<MessagesOf<Name>['response']>,
  request: MessagesOf<Name>['request'],
) => Iterable<AdminChange>;

const succeeded = (result: { readonly errorCode?: number | undefined }): boolean => !result.errorCode;

const describers: { readonly [Name in keyof typeof apiKey]?: Describe<Name> } = {
  *DeleteRecords({ topics = [] }) {
    for (const { name: topic, partitions = [] } of topics) {
      // After a timeout, only the followers have not deleted the records yet.
      const starts = partitions
        .filter((each) => succeeded(each) || each.errorCode === errorCode.REQUEST_TIMED_OUT)
        .map((each) => [each.partitionIndex, succeeded(each) ? Number(each.lowWatermark) : 'unconfirmed']);
      if (starts.length > 0)
        yield ['records were deleted', () => ({ topic, logStartOffsets: Object.fromEntries(starts) })];
    }
  },
  *DeleteGroups({ results = [] }) {
    for (const { groupId } of results.filter(succeeded)) yield ['a group was deleted', () => ({ group: groupId })];
  },
  *OffsetDelete({ topics = [] }, { groupId: group }) {
    for (const { name: topic, partitions } of topics)
      yield* ofPartitions("a group's offsets were deleted", { group, topic }, partitions);
  },
  *AlterShareGroupOffsets({ responses = [] }, { groupId: group }) {
    for (const { topicName: topic, partitions } of responses)
      yield* ofPartitions("a share group's offsets were reset", { group, topic }, partitions);
  },
  *DeleteShareGroupOffsets({ responses = [] }, { groupId: group }) {
    for (const { topicName: topic } of responses.filter(succeeded))
      yield ["a group's offsets were deleted", () => ({ group, topic })];
  },
  *AlterReplicaLogDirs({ results = [] }) {
    for (const { topicName: topic, partitions } of results)
      yield* ofPartitions('replicas were assigned to a log directory', { topic }, partitions);
  },
  *DescribeLogDirs(response, { alterScrub }) {
    if (alterScrub !== undefined && succeeded(response)) yield ['the scrubber was given a command', () => alterScrub];
  },
};

function ofPartitions(
  message: string,
  fields: object,
  results: readonly Init<{ partitionIndex: number; errorCode: number }>[] = [],
): AdminChange[] {
  const partitions = results.filter(succeeded).map(({ partitionIndex }) => partitionIndex);
  return partitions.length === 0 ? [] : [[message, () => ({ ...fields, partitions })]];
}

/** Logs the changes that a handler reports in its response. */
export function logged<Name extends keyof typeof apiKey>(name: Name, handle: HandlerOf<Name>): HandlerOf<Name> {
  const describe: Describe<Name> = describers[name]!;
  return (request, context, services, respond) =>
    handle(request, context, services, (response) => {
      services.events?.changed(context.identity, describe(response as never, request));
      respond(response);
    });
}
