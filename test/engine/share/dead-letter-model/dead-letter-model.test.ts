/** Checks listing, replaying and purging against model.ts. `MILLRACE_MINUTES=20` runs seeds for that long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { smallGroups } from '../../../support/apache/plain-node.ts';
import { EmbeddedNode } from '../../../support/nodes/embedded-node.ts';
import { freshSeedsOrMinutes } from '../../../support/samples/seeds.ts';
import { DeadLetterTrial } from './trial.ts';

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
  const counts = new Map<string, number>();
  for (const seed of freshSeedsOrMinutes(6)) {
    t.diagnostic(`MILLRACE_SEED=${seed}`);
    await using producer = client.producer({ isIdempotent: false });
    await new DeadLetterTrial(client, producer, seed, counts).run();
  }
  assert.ok(counts.size > 0, 'no operation was tried');
  t.diagnostic(Array.from(counts, ([what, count]) => `${count} ${what}`).join(', '));
});
