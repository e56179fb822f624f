/**
 * Checks listing, replaying and purging against model.ts. `MILLRACE_SEEDS=100-200` runs a range of seeds, and
 * `MILLRACE_MINUTES=20` runs seeds for that long.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { smallGroups } from '../../../support/apache/plain-node.ts';
import { EmbeddedNode } from '../../../support/nodes/embedded-node.ts';
import { byLength } from '../../../support/nodes/run-length.ts';
import { DeadLetterTrial } from './trial.ts';

const { MILLRACE_SEEDS: seeds, MILLRACE_MINUTES: minutes } = process.env;
const [first, last = first] = seeds?.split('-').map(Number) ?? [1, minutes ? Infinity : byLength(3, 60)];

const properties = {
  ...smallGroups,
  'group.share.min.heartbeat.interval.ms': '20',
  'group.share.heartbeat.interval.ms': '20',
  'group.share.assignment.interval.ms': '0',
  'group.share.max.record.lock.duration.ms': '600000',
  'log.segment.delete.delay.ms': '0',
};

test('listing, replaying and purging dead letters matches the model', { timeout: Infinity }, async (t) => {
  const node = await EmbeddedNode.start(t, { properties });
  await using client = await connect({ bootstrap: `127.0.0.1:${node.port}` });
  const endMs = performance.now() + 60_000 * Number(minutes ?? Infinity);
  const counts = new Map<string, number>();
  let seed = first;
  for (; seed <= last && performance.now() < endMs; seed++) {
    await using producer = client.producer({ isIdempotent: false });
    await new DeadLetterTrial(client, producer, seed, counts).run();
  }
  assert.ok(seed > first, 'MILLRACE_SEEDS and MILLRACE_MINUTES allow at least one seed');
  t.diagnostic(
    `seeds ${first} to ${seed - 1}: ${Array.from(counts, ([what, count]) => `${count} ${what}`).join(', ')}`,
  );
});
