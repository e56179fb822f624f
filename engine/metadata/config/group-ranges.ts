/** Range checks for group configs: among the broker's keys, and of a group's overrides against the broker's limits. */
import { patternError } from '../../base/java-pattern/java-pattern.ts';
import { clientMetricsKeys, groupKeys } from './definitions.ts';
import { groupSynonym } from './synonyms.ts';
import { ConfigError } from './types.ts';
import { type ConfigValues, parseValue } from './values.ts';

interface Range {
  /** The broker key that supplies the default for groups. */
  readonly key: string;
  readonly min: string | null;
  readonly max: string | null;
}

function range(group: string, key: string, hasMin = true): Range {
  const min = hasMin ? `group.${group}.min.${key}` : null;
  return { key: `group.${group}.${key}`, min, max: `group.${group}.max.${key}` };
}

const timedRanges: readonly Range[] = ['consumer', 'share', 'streams'].flatMap((group) => [
  range(group, 'heartbeat.interval.ms'),
  range(group, 'session.timeout.ms'),
  range(group, 'assignment.interval.ms'),
]);

/** For these ranges, a value that is too large is reported as an error in the maximum. */
const shareRanges: readonly Range[] = [
  range('share', 'delivery.count.limit'),
  range('share', 'record.lock.duration.ms'),
  range('share', 'partition.max.record.locks'),
];

/** Ranges that are open on one side. */
const openRanges: readonly Range[] = [
  { key: 'group.streams.num.standby.replicas', min: null, max: 'group.streams.max.standby.replicas' },
  { key: 'group.streams.num.warmup.replicas', min: null, max: 'group.streams.max.warmup.replicas' },
  { key: 'group.streams.task.offset.interval.ms', min: 'group.streams.min.task.offset.interval.ms', max: null },
];

export const builtInAssignors: Readonly<Record<string, readonly string[]>> = {
  'group.consumer.assignors': [
    'uniform',
    'range',
    'org.apache.kafka.coordinator.group.assignor.UniformAssignor',
    'org.apache.kafka.coordinator.group.assignor.RangeAssignor',
  ],
  'group.streams.assignors': ['sticky', 'org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor'],
  'group.share.assignors': ['simple', 'org.apache.kafka.coordinator.group.assignor.SimpleAssignor'],
};

/** Validates the broker's group keys against each other. Returns an error message or null. */
export function groupRangeError(values: ConfigValues): string | null {
  for (const one of timedRanges) {
    const error = timedRangeError(values, one);
    if (error !== null) return error;
  }
  for (const one of shareRanges) {
    const error = shareRangeError(values, one);
    if (error !== null) return error;
  }
  for (const one of openRanges) {
    const tooLow = one.min === null ? null : atLeast(values, one.key, one.min);
    const error = tooLow ?? (one.max === null ? null : atMost(values, one.key, one.max));
    if (error !== null) return error;
  }
  if (values.number('group.share.max.share.sessions') < values.number('group.share.max.size')) {
    return 'group.share.max.share.sessions must be greater than or equal to group.share.max.size';
  }
  if (!values.list('group.coordinator.rebalance.protocols').includes('classic')) {
    return "Disabling the 'classic' protocol is not supported.";
  }
  for (const [key, known] of Object.entries(builtInAssignors)) {
    const unknown = values.list(key).find((name) => !known.includes(name));
    if (unknown !== undefined) return `Invalid value ${unknown} for configuration ${key}: Class cannot be found`;
  }
  return null;
}

function timedRangeError(values: ConfigValues, one: Range): string | null {
  const [min, max] = [one.min as string, one.max as string];
  const error = atLeast(values, max, min) ?? atLeast(values, one.key, min) ?? atMost(values, one.key, max);
  if (error !== null || !one.key.endsWith('session.timeout.ms')) return error;
  const heartbeat = one.key.replace('session.timeout.ms', 'heartbeat.interval.ms');
  const isLess = values.number(heartbeat) < values.number(one.key);
  return isLess ? null : `${heartbeat} must be less than ${one.key}`;
}

function shareRangeError(values: ConfigValues, one: Range): string | null {
  return atLeast(values, one.key, one.min as string) ?? atLeast(values, one.max as string, one.key);
}

function atLeast(values: ConfigValues, key: string, bound: string): string | null {
  return values.number(key) >= values.number(bound) ? null : `${key} must be greater than or equal to ${bound}`;
}

function atMost(values: ConfigValues, key: string, bound: string): string | null {
  return values.number(key) <= values.number(bound) ? null : `${key} must be less than or equal to ${bound}`;
}

/** Checks a group's override against the broker's limits. */
function outOfRange(key: string, value: number, { min, max }: Range, broker: ConfigValues): string | null {
  const minimum = min === null ? Number.NEGATIVE_INFINITY : broker.number(min);
  const maximum = max === null ? Number.POSITIVE_INFINITY : broker.number(max);
  if (value >= minimum && value <= maximum) return null;
  if (min === null) return `${key} must be less than or equal to ${maximum}`;
  if (max === null) return `${key} must be greater than or equal to ${minimum}`;
  return `${key} must be in the range ${minimum} to ${maximum} inclusive.`;
}

/** Validates a group's overrides against the broker's current values. Returns an error message or null. */
export function validateGroupConfigs(configs: ReadonlyMap<string, string>, broker: ConfigValues): string | null {
  for (const name of configs.keys()) {
    if (!groupKeys.has(name)) return `Unknown group config name: ${name}`;
  }
  const number = new Map<string, number>();
  for (const key of groupKeys.values()) {
    const text = configs.get(key.name);
    const synonym = groupSynonym(key.name);
    try {
      const value = text === undefined && synonym !== null ? broker.get(synonym) : parseValue(key, text);
      if (typeof value === 'number') number.set(key.name, value);
    } catch (error) {
      if (error instanceof ConfigError) return error.message;
      throw error;
    }
  }
  for (const one of [...timedRanges, ...shareRanges, ...openRanges]) {
    const key = one.key.slice('group.'.length);
    const value = number.get(key);
    if (value === undefined || !configs.has(key)) continue;
    const error = outOfRange(key, value, one, broker);
    if (error !== null) return error;
  }
  for (const group of ['consumer', 'share', 'streams']) {
    const heartbeatMs = number.get(`${group}.heartbeat.interval.ms`);
    const sessionMs = number.get(`${group}.session.timeout.ms`);
    if (heartbeatMs !== undefined && sessionMs !== undefined && heartbeatMs >= sessionMs) {
      return `${group}.session.timeout.ms must be greater than ${group}.heartbeat.interval.ms`;
    }
  }
  return streamsNamesError(configs);
}

function streamsNamesError(configs: ReadonlyMap<string, string>): string | null {
  const tags =
    configs
      .get('streams.rack.aware.assignment.tags')
      ?.split(',')
      .map((tag) => tag.trim()) ?? [];
  if (new Set(tags).size < tags.length)
    return 'streams.rack.aware.assignment.tags must not contain duplicate tag keys.';
  const assignor = configs.get('streams.assignor.name')?.trim() ?? 'sticky';
  if (assignor === 'sticky') return null;
  return `streams.assignor.name '${assignor}' is not a registered task assignor. Registered assignors are: [sticky].`;
}

const matchable = [
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
];

/** Validates a client metrics subscription. Returns null if it is valid. */
export function validateClientMetricsConfigs(configs: ReadonlyMap<string, string>): ConfigProblem | null {
  for (const name of configs.keys()) {
    if (!clientMetricsKeys.has(name)) {
      return { code: 'INVALID_REQUEST', message: `Unknown client metrics configuration: ${name}` };
    }
  }
  try {
    for (const key of clientMetricsKeys.values()) {
      const value = parseValue(key, configs.get(key.name));
      if (key.name === 'interval.ms' && (Number(value) < 100 || Number(value) > 3_600_000)) {
        const message = `Invalid value ${value} for interval.ms, interval must be between 100 and 3600000 (1 hour)`;
        return { code: 'INVALID_REQUEST', message };
      }
      const bad = key.name === 'match' ? (value as readonly string[]).find((one) => !isMatch(one)) : undefined;
      if (bad !== undefined) return { code: 'INVALID_CONFIG', message: `Illegal client matching pattern: ${bad}` };
    }
  } catch (error) {
    if (error instanceof ConfigError) return { code: 'INVALID_CONFIG', message: error.message };
    throw error;
  }
  return null;
}

/** The error name and client-facing message for a rejected change. */
export interface ConfigProblem {
  readonly code: 'INVALID_CONFIG' | 'INVALID_REQUEST';
  readonly message: string;
}

/** Whether the text is `key=pattern`, with a known key and a valid Java regular expression. */
function isMatch(text: string): boolean {
  const parts = text.split('=');
  return parts.length === 2 && matchable.includes(parts[0].trim()) && patternError(parts[1].trim()) === null;
}
