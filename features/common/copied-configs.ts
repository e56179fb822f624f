/** Derives the configs that make a mirrored or restored topic behave as its original does. Pure. */
import { configSource } from '#client/describe-configs.ts';
import { type ConfigExclusions, configExclusion } from '#engine/base/mirror-selection.ts';
import { topicKeys } from '#engine/metadata/config/definitions.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { parseValue } from '#engine/metadata/config/values.ts';

/** An entry of a DescribeConfigs response. */
export interface DescribedValue {
  readonly name: string;
  readonly value: string | null;
  readonly configSource: number;
}

export interface OmittedConfig {
  readonly key: string;
  /** The end of a sentence that begins with "… is not copied, because". */
  readonly reason: string;
  /** False if mirrors never copy the key, or this one excludes it. */
  readonly isUnsupported: boolean;
}

export interface CopiedConfigs {
  readonly configs: Map<string, string>;
  /** Only configs that the source's topic or brokers set. */
  readonly leftOut: OmittedConfig[];
}

/** Copied even if they are defaults, so that a different default here never deletes what the source keeps. */
export const retentionKeys = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'delete.retention.ms'];

const timestampLimits = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms'];
const oldTimestampLimit = 'message.timestamp.difference.max.ms';

/**
 * Whether a source default differs from ours and must be copied. Kafka also reports a `segment.ms` derived from
 * `log.roll.hours` as a default.
 */
function isDifferentDefault(key: string, value: string): boolean {
  return ['segment.ms', ...timestampLimits].includes(key) && value !== String(topicKeys.get(key)!.defaultValue);
}

/** Before Kafka 4.0, one config limits timestamps in both directions, unless the newer ones are set. */
function withCurrentLimits(described: readonly DescribedValue[]): readonly DescribedValue[] {
  const old = described.find(({ name }) => name === oldTimestampLimit);
  if (old === undefined) return described;
  const isSet = (name: string) =>
    described.some((each) => each.name === name && each.configSource !== configSource.default);
  const unset = timestampLimits.filter((name) => !isSet(name));
  return [
    ...described.filter((each) => each !== old && !unset.includes(each.name)),
    ...unset.map((name) => ({ ...old, name })),
  ];
}

export function copiedConfigs(definition: ConfigExclusions, described: readonly DescribedValue[]): CopiedConfigs {
  const copied: CopiedConfigs = { configs: new Map(), leftOut: [] };
  for (const { name: key, value, configSource: source } of withCurrentLimits(described)) {
    const isDefault = source === configSource.default;
    if (value === null || (isDefault && !retentionKeys.includes(key) && !isDifferentDefault(key, value))) continue;
    const exclusion = configExclusion(definition, key);
    const reason = exclusion ?? whyUnsupported(key, value);
    if (reason === null) copied.configs.set(key, value);
    else if (!isDefault) copied.leftOut.push({ key, reason, isUnsupported: exclusion === null });
  }
  return copied;
}

function whyUnsupported(name: string, value: string): string | null {
  const key = topicKeys.get(name);
  if (key === undefined) return 'Millrace does not support it';
  try {
    parseValue(key, value);
    return null;
  } catch (error) {
    if (error instanceof ConfigError) return `Millrace refuses its value (${error.message})`;
    throw error;
  }
}
