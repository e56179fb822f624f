/**
 * Resolves a topology against the cluster's topics, to find its tasks and the partition counts of its internal topics.
 */
import { type Status, statusCode } from '../../protocol/streams-calls.ts';
import { streamsLimits } from './limits.ts';
import { copartitioned, inOrder, inputsOf, type Subtopology, type TopicInfo, type Topology } from './topology.ts';

/** The tasks of one subtopology. */
export interface TaskRange {
  readonly count: number;
  readonly isStateful: boolean;
}

export interface Ready {
  readonly kind: 'ready';
  /** By subtopology. */
  readonly tasks: ReadonlyMap<string, TaskRange>;
  /** The partition count of each internal topic. */
  readonly partitions: ReadonlyMap<string, number>;
}

/** The topology cannot run yet. Members stay in the group without tasks, and get a status with the reason. */
interface PendingLayout {
  readonly kind: 'waiting';
  readonly status: Status;
  /** Internal topics to create. */
  readonly missing: readonly TopicInfo[];
}

interface InvalidLayout {
  readonly kind: 'invalid';
  readonly reason: string;
}

export type Layout = Ready | PendingLayout | InvalidLayout;

/** Undefined: there is no such topic. */
type PartitionsOf = (topic: string) => number | undefined;

const invalid = (reason: string): InvalidLayout => ({ kind: 'invalid', reason });

function waiting(code: number, statusDetail: string, missing: readonly TopicInfo[] = []): PendingLayout {
  return { kind: 'waiting', status: { statusCode: code, statusDetail }, missing };
}

const mismatch = (detail: string): PendingLayout => waiting(statusCode.incorrectlyPartitionedTopics, detail);

export function layOut(topology: Topology, existing: PartitionsOf): Layout {
  const parts = inOrder(topology.subtopologies);
  const absent = new Set(parts.flatMap((part) => part.sourceTopics.filter((name) => existing(name) === undefined)));
  if (absent.size > 0)
    return waiting(statusCode.missingSourceTopics, `Source topics ${summarizeTopics(absent)} are missing.`);
  const fixed = new Map<string, number>();
  for (const { name, partitions } of parts.flatMap((part) => part.repartitionSourceTopics)) {
    if (partitions !== 0) fixed.set(name, partitions);
  }
  const decided = new Map(fixed);
  const partitionsOf = (name: string): number => existing(name) ?? decided.get(name)!;
  const fault =
    sizeRepartitionTopics(parts, decided, existing) ?? enforceCopartitioning(parts, fixed, decided, partitionsOf);
  if (fault !== null) return fault;
  const tasks = new Map<string, TaskRange>();
  for (const part of parts) {
    const count = largest(inputsOf(part).map(partitionsOf));
    if (count === 0) return invalid(`No source topics found for subtopology ${part.subtopologyId}`);
    for (const { name } of part.stateChangelogTopics) decided.set(name, count);
    tasks.set(part.subtopologyId, { count, isStateful: part.stateChangelogTopics.length > 0 });
  }
  if (tasks.values().reduce((sum, { count }) => sum + count, 0) > streamsLimits.tasks)
    return invalid(`A topology may have ${streamsLimits.tasks} tasks at most.`);
  return compareWithExisting(parts, decided, existing) ?? { kind: 'ready', tasks, partitions: decided };
}

function largest(counts: readonly (number | undefined)[]): number {
  return counts.reduce<number>((max, count) => Math.max(max, count ?? 0), 0);
}

/** A repartition topic gets as many partitions as the widest input of the subtopology that writes it. */
function sizeRepartitionTopics(
  parts: Subtopology[],
  decided: Map<string, number>,
  existing: PartitionsOf,
): InvalidLayout | null {
  for (let open = parts; open.length > 0; ) {
    const left = open.filter((part) => {
      const inputs = part.repartitionSourceTopics.map(({ name }) => decided.get(name));
      const count = largest([...inputs, ...part.sourceTopics.map(existing)]);
      const sinks = part.repartitionSinkTopics.filter((name) => !decided.has(name));
      if (count > 0) for (const name of sinks) decided.set(name, count);
      return count === 0 && sinks.length > 0;
    });
    if (left.length === open.length) {
      return invalid(
        'Failed to compute number of partitions for all repartition topics. There may be loops in the topology that cannot be resolved.',
      );
    }
    open = left;
  }
  if (parts.every((part) => part.repartitionSourceTopics.every(({ name }) => decided.has(name)))) return null;
  return invalid(
    'Failed to compute number of partitions for all repartition topics, because a repartition source topic is never used as a sink topic.',
  );
}

/** Topics that are joined need the same number of partitions. Repartition topics adapt, unless their number is fixed. */
function enforceCopartitioning(
  parts: readonly Subtopology[],
  fixed: ReadonlyMap<string, number>,
  decided: Map<string, number>,
  partitionsOf: (topic: string) => number,
): PendingLayout | null {
  const internal = new Set(parts.flatMap((part) => part.repartitionSourceTopics.map(({ name }) => name)));
  // Apache Kafka also considers the fixed topics of other copartition groups, and the topics that it has created must
  // stay valid here.
  const fixedCounts = new Set(fixed.keys().map(partitionsOf));
  const usual = fixedCounts.size === 1 ? largest([...fixedCounts]) : null;
  for (const group of parts.flatMap((part) => part.copartitionGroups.map((each) => copartitioned(part, each)))) {
    const names = [...new Set(group as string[])].sort();
    const sources = names.filter((name) => !internal.has(name));
    const leading = sources.length > 0 ? sources : names.filter((name) => fixed.has(name));
    if (new Set(leading.map(partitionsOf)).size > 1) {
      const counts = (sources.length > 0 ? sources : names).map((name) => `${name}=${partitionsOf(name)}`);
      return mismatch(`Following topics do not have the same number of partitions: [{${counts.join(', ')}}]`);
    }
    const count = leading.length > 0 ? partitionsOf(leading[0]!) : (usual ?? largest(names.map(partitionsOf)));
    for (const name of names.filter((each) => internal.has(each))) {
      if (fixed.has(name) && partitionsOf(name) !== count) {
        return mismatch(
          `Number of partitions [${partitionsOf(name)}] of repartition topic [${name}] doesn't match number of partitions [${count}] of the source topic.`,
        );
      }
      if (!fixed.has(name)) decided.set(name, count);
    }
  }
  return null;
}

function compareWithExisting(
  parts: readonly Subtopology[],
  decided: ReadonlyMap<string, number>,
  existing: PartitionsOf,
): PendingLayout | null {
  const missing = new Map<string, TopicInfo>();
  for (const topic of parts.flatMap((part) => [...part.repartitionSourceTopics, ...part.stateChangelogTopics])) {
    const { name } = topic;
    const [expected, found] = [decided.get(name)!, existing(name)];
    if (found === undefined) missing.set(name, { ...topic, partitions: expected });
    else if (found !== expected)
      return mismatch(
        `Existing topic ${name} has different number of partitions: expected ${expected}, found ${found}`,
      );
  }
  if (missing.size === 0) return null;
  const detail = `Internal topics are missing: ${summarizeTopics(missing.keys())}`;
  return waiting(statusCode.missingInternalTopics, detail, [...missing.values()]);
}

const namedTopics = 3;

function summarizeTopics(topics: Iterable<string>): string {
  const names = [...topics].sort();
  const more = names.length > namedTopics ? ` and ${names.length - namedTopics} additional topics` : '';
  return names.slice(0, namedTopics).join(', ') + more;
}
