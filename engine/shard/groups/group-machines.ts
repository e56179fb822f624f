import type { CompressionCodec } from '../../base/codec.ts';
import { offsetsTopic } from '../../broker/group-requests.ts';
import { decodeGroupRecord, encodeGroupRecord, type GroupRecord } from '../../groups/group-records.ts';
import type { FindLogStarts, LogStarts } from '../../groups/kept-offsets.ts';
import { GroupMachine } from '../../groups/machine.ts';
import { memberUuid } from '../../groups/member-uuids.ts';
import type { GroupConfig, GroupEvent, GroupMessage, GroupResult } from '../../groups/types.ts';
import type { GroupGauge } from '../../metrics/cell-layout.ts';
import type { GroupApi, GroupCall, GroupReplies } from '../../protocol/group-calls.ts';
import type { ShareStateClient } from '../../protocol/share-state.ts';
import { randomUuid } from '../../protocol/uuid.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { ShardEnvironment } from '../shard-start.ts';
import { TopicMachines, type TopicMachinesOptions } from '../topic-machines/topic-machines.ts';
import { consumerGroupConfig } from './consumer-group-config.ts';
import { type GroupWorkEnvironment, groupWork } from './group-work.ts';
import type { ShardTopics } from './shard-topics.ts';
import { doStateJob } from './state-work.ts';

/** Consumer groups and their offsets, in the partitions of `__consumer_offsets`. */
export type GroupMachines = TopicMachines<
  GroupCall | GroupResult,
  GroupReplies[GroupApi],
  GroupRecord,
  GroupMessage,
  GroupMachine
>;

export interface GroupMachinesOptions extends TopicMachinesOptions {
  readonly environment: GroupWorkEnvironment & Pick<ShardEnvironment, 'random'>;
  readonly topics: ShardTopics;
  /** A group's own configs, if it has any. */
  readonly configsOf: (groupId: string) => ReadonlyMap<string, string> | undefined;
  /** Counts recorded events, for metrics. */
  readonly count: (event: GroupEvent, times: number) => void;
  readonly shareState: () => ShareStateClient;
  readonly findLogStarts: (partitions: FindLogStarts['partitions']) => Promise<LogStarts>;
  readonly authorizer?: Authorizer | undefined;
}

const minuteMs = 60_000;

export function createGroupMachines(options: GroupMachinesOptions): GroupMachines {
  const { logger, config, count, topics, environment } = options;
  const { random } = environment;
  const work = groupWork(environment, topics, logger, options.authorizer);
  return new TopicMachines(
    {
      topic: offsetsTopic,
      subject: 'groups',
      createMachine: () =>
        new GroupMachine({
          logger,
          topics,
          config: () => groupConfig(config),
          consumerConfig: (groupId) => consumerGroupConfig(config, options.configsOf(groupId)),
          settings: (groupId) => ({ own: options.configsOf(groupId), broker: config.effective.values }),
          newUuid: (timeMs) => memberUuid(random, timeMs),
          newMemberId: () => randomUuid(random),
          count,
        }),
      encode: encodeGroupRecord,
      decode: decodeGroupRecord,
      codec: () => config.number('offsets.topic.compression.codec') as CompressionCodec,
      loadBufferBytes: () => config.number('offsets.load.buffer.size'),
      send: (message, source) => {
        if (message.kind === 'shareState') doStateJob(options.shareState(), message, logger, source.call);
        else if (message.kind === 'findLogStarts')
          options.findLogStarts(message.partitions).then((starts) => source.call({ api: 'logStartsFound', starts }));
        else work(message).then((result) => source.call(result));
      },
      sizeOf: ({ groups, batched }) => groups.size + batched.size,
    },
    options,
  );
}

/** Counts groups by state, and their offsets. Partitions that are still loading are not counted. */
export function countGroups(machines: GroupMachines): Record<GroupGauge, number> {
  const held = {
    emptyGroups: 0,
    preparingGroups: 0,
    completingGroups: 0,
    stableGroups: 0,
    deadGroups: 0,
    emptyConsumerGroups: 0,
    assigningConsumerGroups: 0,
    reconcilingConsumerGroups: 0,
    stableConsumerGroups: 0,
    emptyShareGroups: 0,
    stableShareGroups: 0,
    emptyStreamsGroups: 0,
    notReadyStreamsGroups: 0,
    assigningStreamsGroups: 0,
    reconcilingStreamsGroups: 0,
    stableStreamsGroups: 0,
    groupOffsets: 0,
  };
  for (const { usage, offsets } of machines.loaded()) {
    held.emptyGroups += usage.groups.Empty;
    held.preparingGroups += usage.groups.PreparingRebalance;
    held.completingGroups += usage.groups.CompletingRebalance;
    held.stableGroups += usage.groups.Stable;
    held.deadGroups += usage.groups.Dead;
    held.emptyConsumerGroups += usage.consumers.Empty;
    held.assigningConsumerGroups += usage.consumers.Assigning;
    held.reconcilingConsumerGroups += usage.consumers.Reconciling;
    held.stableConsumerGroups += usage.consumers.Stable;
    held.emptyShareGroups += usage.share.Empty ?? 0;
    held.stableShareGroups += usage.share.Stable ?? 0;
    held.emptyStreamsGroups += usage.streams.Empty ?? 0;
    held.notReadyStreamsGroups += usage.streams.NotReady ?? 0;
    held.assigningStreamsGroups += usage.streams.Assigning ?? 0;
    held.reconcilingStreamsGroups += usage.streams.Reconciling ?? 0;
    held.stableStreamsGroups += usage.streams.Stable ?? 0;
    held.groupOffsets += offsets.size;
  }
  return held;
}

function groupConfig(config: ShardConfig): GroupConfig {
  return {
    minSessionTimeoutMs: config.number('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: config.number('group.max.session.timeout.ms'),
    initialRebalanceDelayMs: config.number('group.initial.rebalance.delay.ms'),
    maxSize: config.number('group.max.size'),
    offsetMetadataMaxLength: config.number('offset.metadata.max.bytes'),
    commitTimeoutMs: config.number('offsets.commit.timeout.ms'),
    offsetsRetentionMs: config.number('offsets.retention.minutes') * minuteMs,
    keepsOffsetsWithRecords: !config.fixed.originals.has('offsets.retention.minutes'),
    retentionCheckIntervalMs: config.number('offsets.retention.check.interval.ms'),
  };
}
