import type { Subtopology, TopicInfo } from '../../protocol/generated/streams-group-topology-value.js';
import { streamsLimits } from './limits.ts';
import { compareTexts } from './tasks.ts';

export type { Subtopology, TopicInfo };

/** An application's source, repartition and changelog topics. */
export interface Topology {
  readonly epoch: number;
  readonly subtopologies: readonly Subtopology[];
  /** A readable description of its processors and stores (KIP-1331), encoded by `descriptions.ts`. */
  readonly description: Uint8Array | null;
}

const nameOf = ({ name }: TopicInfo): string => name;

/** The topics that the tasks of a subtopology read. */
export function inputsOf({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(nameOf)];
}

/** The topics that must exist before tasks are assigned. */
export function requiredTopics({ subtopologies }: Topology): Set<string> {
  return new Set(subtopologies.flatMap((part) => [...inputsOf(part), ...part.stateChangelogTopics.map(nameOf)]));
}

/** Kafka Streams numbers subtopologies starting from the sources. */
export function inOrder(subtopologies: readonly Subtopology[]): Subtopology[] {
  return subtopologies.toSorted(({ subtopologyId: one }, { subtopologyId: other }) => {
    return one.length - other.length || compareTexts(one, other);
  });
}

export function isSameTopology(one: Topology, other: Topology): boolean {
  return one.epoch === other.epoch && textOf(one) === textOf(other);
}

/** The significant fields, in a canonical order for all message types. */
const fields = [
  ...['subtopologyId', 'sourceTopics', 'sourceTopicRegex', 'stateChangelogTopics', 'repartitionSinkTopics'],
  ...['repartitionSourceTopics', 'copartitionGroups', 'name', 'partitions', 'replicationFactor', 'topicConfigs'],
  ...['key', 'value'],
];

/** Tagged fields that a client adds are neither kept nor recorded. */
export function withoutUnknownFields(subtopologies: readonly Subtopology[]): Subtopology[] {
  return JSON.parse(JSON.stringify(subtopologies, fields));
}

const textOf = ({ subtopologies }: Topology): string => JSON.stringify(inOrder(subtopologies), fields);

export function topologyBytes(topology: Topology): number {
  return (
    textOf(topology).length +
    streamsLimits.objectBytes * countReferences(topology) +
    (topology.description?.length ?? 0)
  );
}

function countReferences({ subtopologies }: Topology): number {
  let count = 0;
  for (const part of subtopologies) {
    count += inputsOf(part).length + part.repartitionSinkTopics.length + part.stateChangelogTopics.length;
    for (const group of part.copartitionGroups)
      count += 1 + group.sourceTopics.length + group.repartitionSourceTopics.length;
  }
  return count;
}

/** Validates a topology independently of the cluster's topics. Returns null if it is valid. */
export function topologyError(topology: Topology): string | null {
  const { epoch, subtopologies } = topology;
  if (epoch < 0) return 'Topology epoch must be non-negative.';
  if (subtopologies.length > streamsLimits.subtopologies)
    return `A topology may have ${streamsLimits.subtopologies} subtopologies at most.`;
  if (countReferences(topology) > streamsLimits.topicMentions)
    return `A topology may name ${streamsLimits.topicMentions} topics at most.`;
  const ids = new Set<string>();
  for (const part of subtopologies) {
    if (ids.has(part.subtopologyId)) return `The topology has subtopology ${part.subtopologyId} twice.`;
    ids.add(part.subtopologyId);
    const fault = idsError([part]) ?? subtopologyError(part);
    if (fault !== null) return fault;
  }
  return null;
}

export function idsError(parts: readonly { readonly subtopologyId: string }[]): string | null {
  const max = streamsLimits.subtopologyIdLength;
  const isTooLong = parts.some(({ subtopologyId }) => subtopologyId.length > max);
  return isTooLong ? `The id of a subtopology may have ${max} characters at most.` : null;
}

function subtopologyError(part: Subtopology): string | null {
  for (const { name, partitions } of part.stateChangelogTopics) {
    if (partitions !== 0)
      return `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`;
  }
  for (const { name, partitions } of part.repartitionSourceTopics) {
    if (partitions < 0) return `Repartition topic ${name} cannot have ${partitions} partitions.`;
  }
  const isLost = part.copartitionGroups.some((group) => copartitioned(part, group).includes(undefined));
  return isLost
    ? `A copartition group of subtopology ${part.subtopologyId} names a topic that it does not read.`
    : null;
}

/** The topics of a copartition group, which refers to them by index into the subtopology's lists. */
export function copartitioned(
  part: Subtopology,
  group: Subtopology['copartitionGroups'][number],
): (string | undefined)[] {
  return [
    ...group.sourceTopics.map((index) => part.sourceTopics[index]),
    ...group.repartitionSourceTopics.map((index) => part.repartitionSourceTopics[index]?.name),
  ];
}
