import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textLine } from '#engine/io/text-line.ts';
import { type AdminChange, EventLog } from '#engine/security/event-log.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

function fixture() {
  const logger = new MemoryLogger();
  const timers: (() => void)[] = [];
  const events = new EventLog(logger, (run) => timers.push(run));
  const deny = (principal: string, name: string) =>
    events.denied({ principal, name, host: '::1', operation: 'Write', resource: 'Topic', isAllowed: false });
  const omitted = () =>
    logger.lines.reduce((sum, { fields }) => sum + ((fields as { omitted?: number }).omitted ?? 0), 0);
  return { lines: logger.lines, timers, events, deny, omitted };
}

test('a repeated denial is logged once a minute, and counted', () => {
  const { lines, timers, deny, omitted } = fixture();
  for (let count = 0; count < 50; count++) deny('User:a', 'orders');
  assert.deepEqual([lines.length, timers.length], [1, 1]);
  timers[0]();
  assert.equal(omitted(), 49);
  deny('User:a', 'orders');
  assert.deepEqual(lines[2], lines[0]);
});

test("one user's flood hides no other user's denial, and a flood of users is bounded too", () => {
  const { lines, events, deny, omitted } = fixture();
  for (let count = 0; count < 1000; count++) deny('User:a', `topic-${count}`);
  deny('User:b', 'x'.repeat(30_000));
  assert.match(lines[100].message, /^Principal = User:b is Denied.{1,500}$/);
  for (let count = 0; count < 1000; count++) deny(`User:${count >> 1}`, `topic-${count}`);
  assert.equal(lines.length, 300);
  events.close();
  assert.equal(omitted(), 2001 - 300);
  assert.ok(lines.length <= 401);
});

test('omitted changes are not formatted, and hide no other kind of change', () => {
  const { lines, events, omitted } = fixture();
  let formatted = 0;
  events.changed(ownIdentity, Array<AdminChange>(5000).fill(['created', () => ({ number: ++formatted })]));
  events.changed(ownIdentity, [['deleted', () => ({ partitions: Array(150).fill(0) })]]);
  assert.match(JSON.stringify(lines[1000]), /0,"50 more"\].*deleted/);
  events.close();
  assert.deepEqual([formatted, omitted()], [1000, 4000]);
});

test("a line break in a client's names begins no line in the text format", () => {
  const { lines, deny } = fixture();
  deny('User:a\nforged', 'orders\nforged');
  const [{ fields, message }] = lines;
  assert.match(textLine(JSON.stringify({ ...fields, msg: message })), /^.*LITERAL:orders\\nforged.*\n$/);
});

test('a config with the name stack hides no other change in the text format', () => {
  const line = { configs: { stack: '[hidden]', 'log.retention.ms': '1' }, msg: 'configs were changed' };
  assert.match(textLine(JSON.stringify(line)), /^.*"log.retention.ms":"1".*\n$/);
});

test('the floods of several users hide no other user', () => {
  const { lines, deny } = fixture();
  for (let count = 0; count < 5000; count++) deny(`User:${count % 5}`, `topic-${count}`);
  deny('User:quiet', 'orders');
  assert.match(lines.at(-1)!.message, /^Principal = User:quiet is Denied/);
});
