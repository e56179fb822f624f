/** Selects the partitions for `kafka-get-offsets.sh`. */
import { CommandError } from '#features/common/command-error.ts';
import { namePattern } from '../../kit/name-pattern.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';

export type PartitionFilter = (topic: string, partition: number) => boolean;

/** Throws CommandError. */
export function partitionFilter(options: ParsedOptions): PartitionFilter {
  const rules = options.value('topic-partitions');
  const topic = options.value('topic');
  const partitions = options.value('partitions');
  if (rules === undefined) return withTopic(topic, partitions);
  if (topic !== undefined || partitions !== undefined) {
    throw new CommandError('--topic-partitions cannot be used with --topic or --partitions');
  }
  const filters = rules.split(',').map(parseRule);
  return (name, partition) => filters.some((filter) => filter(name, partition));
}

function withTopic(topic: string | undefined, partitions: string | undefined): PartitionFilter {
  const pattern = topic === undefined ? null : namePattern(topic);
  const ids = partitions === undefined || partitions === '' ? null : parseIds(partitions);
  return (name, partition) => (pattern?.test(name) ?? true) && (ids?.has(partition) ?? true);
}

function parseIds(text: string): ReadonlySet<number> {
  const ids = text.split(',').map((id) => (/^[+-]?\d{1,9}$/.test(id) ? Number(id) : null));
  if (ids.includes(null)) {
    throw new CommandError(
      `--partitions expects a comma separated list of numeric partition ids, but received: ${text}`,
    );
  }
  return new Set(ids.map(Number));
}

/**
 * Parses `topic`, `topic:3`, `topic:2-5` (excluding 5), `topic:2-` or `topic:-5`. An empty topic matches all topics.
 */
function parseRule(rule: string): PartitionFilter {
  const parsed = /^([^:]*)(?::(?:(\d{0,9})|(\d{0,9})-(\d{0,9})))?$/.exec(rule);
  if (parsed === null) throw new CommandError(`Invalid rule specification: ${rule}`);
  const [, topic, only, first, end] = parsed;
  const pattern = topic ? namePattern(topic) : null;
  const from = Number(only || first || 0);
  const to = only ? from + 1 : end ? Number(end) : Number.POSITIVE_INFINITY;
  return (name, partition) => (pattern?.test(name) ?? true) && partition >= from && partition < to;
}
