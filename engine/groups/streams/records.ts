/** The records of streams groups in `__consumer_offsets`, as Apache Kafka writes them. */
import {
  decodeStreamsGroupCurrentMemberAssignmentValue,
  encodeStreamsGroupCurrentMemberAssignmentValue,
} from '../../protocol/generated/streams-group-current-member-assignment-value.js';
import {
  decodeStreamsGroupMemberMetadataValue,
  encodeStreamsGroupMemberMetadataValue,
} from '../../protocol/generated/streams-group-member-metadata-value.js';
import {
  decodeStreamsGroupMetadataValue,
  encodeStreamsGroupMetadataValue,
} from '../../protocol/generated/streams-group-metadata-value.js';
import {
  decodeStreamsGroupTargetAssignmentMemberValue,
  encodeStreamsGroupTargetAssignmentMemberValue,
} from '../../protocol/generated/streams-group-target-assignment-member-value.js';
import {
  decodeStreamsGroupTargetAssignmentMetadataValue,
  encodeStreamsGroupTargetAssignmentMetadataValue,
} from '../../protocol/generated/streams-group-target-assignment-metadata-value.js';
import {
  decodeStreamsGroupTopologyValue,
  encodeStreamsGroupTopologyValue,
} from '../../protocol/generated/streams-group-topology-value.js';
import type { Reader } from '../../protocol/reader.ts';
import { requireWritableStrings } from '../../protocol/require-writable-strings.ts';
import type { Writer } from '../../protocol/writer.ts';
import type { KindRecord, PartCodec } from '../group-kind.ts';
import { type TargetEpoch, targetEpochCodec } from '../target-epoch.ts';
import { memberState, type StreamsMemberAssignment, type StreamsMemberMetadata } from './member.ts';
import { compareTexts, eachTask, listsOf, type StreamsTask, type TaskIds, type Tasks, taskOf } from './tasks.ts';
import type { Topology } from './topology.ts';

/** The value of the record that starts a group epoch. */
export interface GroupEpoch {
  readonly epoch: number;
  readonly metadataHash: bigint;
  /** The topology epoch if all of its topics exist, otherwise -1. */
  readonly validatedTopologyEpoch: number;
  /** The settings that an assignment depends on. */
  readonly configs: ReadonlyMap<string, string>;
  /** The state of Apache Kafka's description plugin. These two fields are only preserved. */
  readonly storedDescriptionTopologyEpoch: number;
  readonly failedDescriptionTopologyEpoch: number;
}

interface ValueByPart {
  readonly groupEpoch: GroupEpoch;
  readonly topology: Topology;
  readonly member: StreamsMemberMetadata;
  readonly targetEpoch: TargetEpoch;
  readonly target: Tasks;
  readonly current: StreamsMemberAssignment;
}

export type StreamsRecord = KindRecord<'streams', ValueByPart>;
export type StreamsPart = keyof ValueByPart;
export type ValueOf<Part extends StreamsPart> = ValueByPart[Part] | null;

export const streamsCodecs: { readonly [Part in StreamsPart]: PartCodec<ValueByPart[Part]> } = {
  groupEpoch: {
    keyType: 17,
    names: 'group',
    encode: (writer, value) =>
      encodeStreamsGroupMetadataValue(writer, { ...value, lastAssignmentConfigs: pairsOf(value.configs) }, 0),
    decode: (reader) => {
      const value = decodeStreamsGroupMetadataValue(reader, 0);
      return { ...value, configs: mapOf(value.lastAssignmentConfigs ?? []) };
    },
  },
  member: { keyType: 19, names: 'member', encode: encodeMember, decode: decodeMember },
  targetEpoch: targetEpochCodec(
    20,
    encodeStreamsGroupTargetAssignmentMetadataValue,
    decodeStreamsGroupTargetAssignmentMetadataValue,
  ),
  target: {
    keyType: 21,
    names: 'member',
    encode: (writer, tasks) => encodeStreamsGroupTargetAssignmentMemberValue(writer, listsOf(tasks), 0),
    decode: (reader) => new Map(eachTask(decodeStreamsGroupTargetAssignmentMemberValue(reader, 0))),
  },
  current: { keyType: 22, names: 'member', encode: encodeCurrent, decode: decodeCurrent },
  topology: {
    keyType: 23,
    names: 'group',
    encode: (writer, { epoch, subtopologies, description }) => {
      encodeStreamsGroupTopologyValue(writer, { epoch, subtopologies, description: description ?? undefined }, 0);
    },
    decode: (reader) => {
      const { epoch, subtopologies, description = null } = decodeStreamsGroupTopologyValue(reader, 0);
      return { epoch, subtopologies, description };
    },
  },
};

export function pairsOf(map: ReadonlyMap<string, string>): { key: string; value: string }[] {
  return Array.from(map, ([key, value]) => ({ key, value })).sort((one, other) => compareTexts(one.key, other.key));
}

export function mapOf(pairs: readonly { readonly key: string; readonly value: string }[]): Map<string, string> {
  return new Map(pairs.map(({ key, value }) => [key, value]));
}

function encodeMember(writer: Writer, member: StreamsMemberMetadata): void {
  const value = { ...member, userEndpoint: member.endpoint, clientTags: pairsOf(member.tags) };
  encodeStreamsGroupMemberMetadataValue(writer, value, 0);
}

function decodeMember(reader: Reader): StreamsMemberMetadata {
  const value = decodeStreamsGroupMemberMetadataValue(reader, 0);
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, topologyEpoch, processId } = value;
  const [endpoint, tags] = [value.userEndpoint, mapOf(value.clientTags)];
  requireWritableStrings([
    instanceId,
    rackId,
    clientId,
    clientHost,
    processId,
    endpoint?.host ?? '',
    ...[...tags].flat(),
  ]);
  return { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, topologyEpoch, processId, endpoint, tags };
}

function encodeCurrent(writer: Writer, current: StreamsMemberAssignment): void {
  const [assigned, revoking] = [listsOf(current.assigned), listsOf(current.revoking)];
  const withEpochs = (ids: TaskIds) => ({
    ...ids,
    assignmentEpochs: ids.partitions.map((partition) => current.since.get(taskOf(ids.subtopologyId, partition))!),
  });
  const value = {
    memberEpoch: current.epoch,
    previousMemberEpoch: current.previousEpoch,
    state: current.state,
    ...assigned,
    activeTasks: assigned.activeTasks.map(withEpochs),
    activeTasksPendingRevocation: revoking.activeTasks.map(withEpochs),
    standbyTasksPendingRevocation: revoking.standbyTasks,
    warmupTasksPendingRevocation: revoking.warmupTasks,
  };
  encodeStreamsGroupCurrentMemberAssignmentValue(writer, value, 0);
}

function decodeCurrent(reader: Reader): StreamsMemberAssignment {
  const value = decodeStreamsGroupCurrentMemberAssignmentValue(reader, 0);
  const revoking = {
    activeTasks: value.activeTasksPendingRevocation,
    standbyTasks: value.standbyTasksPendingRevocation,
    warmupTasks: value.warmupTasksPendingRevocation,
  };
  const since = new Map<StreamsTask, number>();
  for (const { subtopologyId, partitions, assignmentEpochs } of [...value.activeTasks, ...revoking.activeTasks]) {
    // Release 4.1 recorded no assignment epochs, so the member epoch is used instead.
    for (const [index, partition] of partitions.entries())
      since.set(taskOf(subtopologyId, partition), assignmentEpochs?.[index] ?? value.memberEpoch);
  }
  return {
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: Object.values(memberState).find((state) => state === value.state) ?? memberState.unknown,
    assigned: new Map(eachTask(value)),
    revoking: new Map(eachTask(revoking)),
    since,
  };
}
