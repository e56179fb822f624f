import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { validateTopicConfigs } from '#engine/metadata/config/validate.ts';

const { values } = parseBrokerConfig(new Map([...builtInProperties(), ['remote.log.storage.system.enable', 'true']]));
const on = 'remote.storage.enable=true';
const compacted = `${on} cleanup.policy=compact millrace.remote.compacted=true`;
const keysOf = (text: string) => new Map(text.split(' ').map((pair) => pair.split('=') as [string, string]));

/** The new configs, the expected error, and the previous configs. */
const cases: readonly [string, RegExp | null, string?][] = [
  [`${on} local.retention.ms=100 retention.ms=100 remote.copy.lag.ms=100`, null],
  [`${on} local.retention.ms=-1 retention.ms=-1 remote.copy.lag.ms=100 cleanup.policy=`, null],
  ['local.retention.ms=101 retention.ms=100', null],
  [
    `${on} local.retention.ms=101 retention.ms=100`,
    /local.retention.ms: .* more than retention.ms property value: 100$/,
  ],
  [`${on} local.retention.bytes=-1 retention.bytes=5`, /must not be -1 as retention.bytes value is set as 5\.$/],
  [`${on} remote.copy.lag.bytes=6 retention.bytes=5`, /not exceed local.retention.bytes \(effective value: 5\)$/],
  [`${on} remote.log.copy.disable=true local.retention.ms=1`, /`local.retention.ms` and `retention.ms` must be set/],
  [`${on} cleanup.policy=compact,delete`, /only supports topics with cleanup.policy=delete/],
  [compacted, null, 'cleanup.policy=compact'],
  [compacted, /Compaction cannot be enabled/, on],
  ['retention.ms=1', /invalid to disable remote storage without deleting/, on],
  ['remote.log.delete.on.disable=true', null, on],
];

for (const [after, error, before = 'retention.ms=1'] of cases) {
  test(`a change from ${before} to ${after} is ${error === null ? 'accepted' : 'refused'}`, () => {
    assert.match(validateTopicConfigs(keysOf(after), values, keysOf(before)) ?? '', error ?? /^$/);
  });
}
