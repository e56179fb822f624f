/** An entry of the section `mirrors`. Its fields are the flags of `millrace mirror create`. */
import { InvalidArgumentError } from 'commander';
import { mirrorNamePattern } from '#engine/base/mirror.ts';
import { exactDurationText, parseRate } from '../../common/text/units.ts';
import type { MirrorOptions } from '../../mirror/admin/definitions.ts';
import {
  checkedPattern,
  defaultOptions,
  parseLocalRetention,
  parsePatterns,
  parseRefreshInterval,
  parseServers,
  parseStartTime,
} from '../../mirror/setup/options.ts';
import { registryUrlOf } from '../../mirror/setup/source.ts';
import type { DesiredState } from '../desired-state.ts';
import type { Field } from '../field.ts';
import { secretOf } from '../secrets.ts';

const fieldNames = {
  bootstrapServers: 'from',
  topicsInclude: 'topics',
  topicsExclude: 'exclude-topics',
  groupsInclude: 'groups',
  groupsExclude: 'exclude-groups',
  topicPropertiesExclude: 'exclude-configs',
  copiesAcls: 'acls',
  schemaRegistryUrl: 'schemas',
  throttledRate: 'throttle',
  replicationFactor: 'replication-factor',
  refreshIntervalMs: 'refresh-interval',
  isReverse: 'reverse',
  startTimeMs: 'start-time',
  localRetentionBytes: 'local-retention',
} as const satisfies Record<keyof MirrorOptions, string>;

export function readMirror(mirror: Field, declared: DesiredState): void {
  if (!mirrorNamePattern.test(mirror.name)) mirror.refuse('must be a name of at most 64 letters, digits, - and _');
  const fields = mirror.only(...Object.values(fieldNames), 'source-config');
  const patterns = (field: Field): string[] => field.list().flatMap((each) => parseField(each, parsePatterns));
  // Unlike topic names, group IDs can contain commas, so list items are not split.
  const groupPatterns = (field: Field): string[] =>
    Array.isArray(field.value) ? field.list().map((each) => parseField(each, checkedPattern)) : patterns(field);
  const optional = <T>(field: Field, parse: (text: string) => T) => (field.isAbsent ? null : parseField(field, parse));
  if (patterns(fields.topics).length === 0) fields.topics.refuse('is missing');
  const options: MirrorOptions = {
    bootstrapServers: parseField(fields.from, parseServers),
    topicsInclude: patterns(fields.topics),
    topicsExclude: patterns(fields['exclude-topics']),
    groupsInclude: fields.groups.isAbsent ? defaultOptions.groupsInclude : groupPatterns(fields.groups),
    groupsExclude: groupPatterns(fields['exclude-groups']),
    topicPropertiesExclude: patterns(fields['exclude-configs']),
    copiesAcls: fields.acls.isTrue(),
    schemaRegistryUrl: optional(fields.schemas, registryUrlOf),
    throttledRate: optional(fields.throttle, parseRate),
    replicationFactor: fields['replication-factor'].wholeNumber(1, 0x7fff) ?? null,
    refreshIntervalMs: optional(fields['refresh-interval'], parseRefreshInterval) ?? defaultOptions.refreshIntervalMs,
    isReverse: fields.reverse.isTrue(),
    startTimeMs: optional(fields['start-time'], parseStartTime),
    localRetentionBytes: optional(fields['local-retention'], parseLocalRetention),
  };
  const sourceConfig = fields['source-config'].isAbsent ? undefined : secretOf(fields['source-config']);
  declared.mirrors.declare(mirror.name, { options, sourceConfig }, mirror);
}

function parseField<T>(field: Field, parse: (text: string) => T): T {
  try {
    return parse(field.text());
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    return field.refuse(`is invalid: ${error.message}`);
  }
}

/** The fields that declare these options, without those that have their default. */
export function mirrorFields(options: MirrorOptions): Map<string, unknown> {
  const defaults: Partial<MirrorOptions> = defaultOptions;
  const keys = Object.keys(fieldNames) as (keyof MirrorOptions)[];
  return new Map(
    keys
      .filter((key) => JSON.stringify(options[key] ?? null) !== JSON.stringify(defaults[key]))
      .map((key) => [fieldNames[key], fieldValue(options, key)]),
  );
}

function fieldValue(options: MirrorOptions, key: keyof MirrorOptions): unknown {
  if (key === 'startTimeMs') return new Date(options[key]!).toISOString();
  return key === 'refreshIntervalMs' ? exactDurationText(options[key]) : options[key];
}
