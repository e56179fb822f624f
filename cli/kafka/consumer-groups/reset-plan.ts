/** Computes a group's target offsets for each `--reset-offsets` scenario. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import { groupOffsets } from '#client/groups.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Output } from '#features/common/print-line.ts';
import { durationMs } from '../../kit/duration.ts';
import { dateTimeMs } from '../../kit/java-time.ts';
import { OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { GroupCommandFailure } from './failure.ts';
import type { resetScenarios } from './options.ts';
import { requirePartitions } from './scope.ts';

export interface ResetRequest {
  readonly client: Client;
  readonly parsed: ParsedOptions;
  readonly output: Output;
  readonly group: string;
  readonly partitions: readonly TopicPartition[];
}

type Scenario = (typeof resetScenarios)[number];

/** reset.ts handles `--from-file`. */
const scenarios: Readonly<
  Record<Exclude<Scenario, 'from-file'>, (request: ResetRequest) => Promise<CommittedOffset[]>>
> = {
  'to-offset': (request) => {
    const offset = request.parsed.integer('to-offset')!;
    return clampToLog(
      request,
      request.partitions.map((each) => ({ ...each, offset })),
    );
  },
  'to-earliest': ({ client, partitions }) => offsetsAt(client, partitions, 'earliest'),
  'to-latest': ({ client, partitions }) => offsetsAt(client, partitions, 'latest'),
  'to-datetime': (request) =>
    offsetsForTime(
      request,
      wrapErrors(() => dateTimeMs(request.parsed.value('to-datetime')!)),
    ),
  'by-duration': (request) => {
    return offsetsForTime(request, Date.now() - wrapErrors(() => durationMs(request.parsed.value('by-duration')!)));
  },
  'shift-by': async (request) => {
    const by = request.parsed.integer('shift-by')!;
    const committed = await committedOffsets(request);
    const shifted = request.partitions.map((each) => {
      const offset = committed.get(partitionName(each));
      if (offset !== undefined) return { ...each, offset: offset + by };
      const name = partitionName(each);
      throw new OptionError(`Cannot shift offset for partition ${name} since there is no current committed offset`);
    });
    return clampToLog(request, shifted);
  },
  'to-current': async (request) => {
    const committed = await committedOffsets(request);
    const latest = await offsetsAt(
      request.client,
      request.partitions.filter((each) => !committed.has(partitionName(each))),
      'latest',
    );
    const ends = new Map(latest.map((each) => [partitionName(each), each.offset]));
    return request.partitions.map((each) => {
      const name = partitionName(each);
      return { ...each, offset: committed.get(name) ?? ends.get(name)! };
    });
  },
};

/** Throws OptionError, GroupCommandFailure and KafkaError. */
export async function planReset(request: ResetRequest): Promise<CommittedOffset[]> {
  await requirePartitions(request.client, request.partitions);
  for (const [name, plan] of Object.entries(scenarios)) if (request.parsed.has(name)) return plan(request);
  const known =
    '[to-current], [to-earliest], [to-offset], [shift-by], [from-file], [to-datetime], [by-duration], [to-latest]';
  throw new OptionError(`Option '[reset-offsets]' requires one of the following scenarios: [${known}]`);
}

function wrapErrors(read: () => number): number {
  try {
    return read();
  } catch (error) {
    if (error instanceof CommandError) throw new GroupCommandFailure(error.message);
    throw error;
  }
}

async function committedOffsets({ client, group }: ResetRequest): Promise<ReadonlyMap<string, number>> {
  return new Map((await groupOffsets(client, group)).map((each) => [partitionName(each), each.offset]));
}

function offsetsAt(
  client: Client,
  partitions: readonly TopicPartition[],
  place: OffsetSpec,
): Promise<CommittedOffset[]> {
  return client.admin.offsets(partitions.map(({ topic, partition }) => ({ topic, partition, at: place })));
}

/** Falls back to the end offset if no record is that recent. */
async function offsetsForTime(
  { client, partitions, output }: ResetRequest,
  timestampMs: number,
): Promise<CommittedOffset[]> {
  const found = await offsetsAt(client, partitions, { timestampMs });
  const ends = await offsetsAt(client, partitions, 'latest');
  return found.map((each, index) => {
    if (each.offset >= 0) return each;
    const { topic, partition } = each;
    output.say(`\nWarn: Partition ${partition} from topic ${topic} is empty. Falling back to latest known offset.`);
    return ends[index]!;
  });
}

/** Clamps offsets to the range of the log. */
export async function clampToLog(
  { client, output }: Pick<ResetRequest, 'client' | 'output'>,
  offsets: readonly CommittedOffset[],
): Promise<CommittedOffset[]> {
  const [starts, ends] = await Promise.all([
    offsetsAt(client, offsets, 'earliest'),
    offsetsAt(client, offsets, 'latest'),
  ]);
  return offsets.map((each, index) => {
    const limited = Math.min(ends[index]!.offset, Math.max(starts[index]!.offset, each.offset));
    if (limited !== each.offset) {
      const side = limited < each.offset ? 'higher than latest' : 'lower than earliest';
      output.warn(
        `New offset (${each.offset}) is ${side} offset for topic partition ${partitionName(each)}. Value will be set to ${limited}.`,
      );
    }
    return { ...each, offset: limited };
  });
}
