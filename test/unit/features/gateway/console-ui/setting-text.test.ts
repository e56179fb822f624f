import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plainDocumentation, readableValue, toConfigUnit } from '#features/gateway/console-ui/setting-text.ts';

test('durations and sizes are shown in readable units', () => {
  const cases = [
    ['retention.ms', '604800000', '7 days'],
    ['log.retention.hours', '36', '1.5 days'],
    ['retention.bytes', '-1', 'unlimited'],
    ['flush.ms', '9223372036854775807', 'unlimited'],
    ['local.retention.ms', '-2', 'same as retention.ms'],
    ['segment.bytes', '1073741824', '1 GiB'],
    ['leader.replication.throttled.rate', '1536', '1.5 KiB/s'],
    ['socket.send.buffer.bytes', '-1', null],
    ['linger.ms', '5', null],
    ['num.partitions', '5000', null],
    ['millrace.retry.pauses.ms', '1000,2000', null],
  ] as const;
  for (const [name, value, readable] of cases) assert.equal(readableValue(name, value), readable, name);
});

test('a unit is converted only where the result is exact', () => {
  const cases = [
    ['retention.ms', '7d', '604800000'],
    ['retention.ms', ' 1.1 S ', '1100'],
    ['log.retention.hours', '2 d', '48'],
    ['log.retention.hours', '90 min', '90 min'],
    ['log.retention.hours', '1 ms', '1 ms'],
    ['retention.ms', '7 GiB', '7 GiB'],
    ['retention.ms', '7 constructor', '7 constructor'],
    ['retention.ms', '9223372036854775807', '9223372036854775807'],
    ['segment.bytes', '1.5MiB', '1572864'],
    ['broker.rack', '1d', '1d'],
  ] as const;
  for (const [name, text, value] of cases) assert.equal(toConfigUnit(name, text), value, text);
});

test('documentation loses its markup, and keeps placeholders', () => {
  const html = 'See <a href="#x"><code>x</code></a>.<p>Use <name> if a &lt; b.';
  assert.equal(plainDocumentation(html), 'See x. Use <name> if a < b.');
});
