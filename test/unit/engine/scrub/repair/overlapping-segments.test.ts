import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterTopic } from '../../../../support/worlds/replica-cluster.ts';
import { findingsOf, ScrubbedCluster } from '../../../../support/worlds/scrubbed-cluster.ts';

/** The first segment also has batches of the second, as if that were left from before a truncation. */
async function withOverlap() {
  const world = await ScrubbedCluster.start({ nodes: 1 });
  for (let count = 0; count < 30; count++) await world.write([`k${count}`]);
  await world.replicated();
  const [[firstPath, first], [secondPath, second]] = world.files(1);
  const [kept, surplus, rest] = world.batches(1).filter(({ path }) => path === secondPath);
  await world.restartWith(1, (files) => {
    files[firstPath] = Buffer.concat([first, second.subarray(0, rest.at)]);
  });
  return { world, firstOffset: kept.offset, lastOffset: surplus.offset };
}

test('a scrub keeps intact batches that reach into the next segment, until an operator gives them up', async () => {
  const { world, firstOffset, lastOffset } = await withOverlap();
  const before = world.files(1);
  assert.deepEqual(await world.scrub(1), [`${firstOffset - 1}-${lastOffset} pending`]);
  assert.deepEqual(world.files(1), before);
  assert.deepEqual(await world.consume(1), world.committed);

  const accepted = await world.ask(1, {
    acceptLoss: { topic: clusterTopic, partition: 0, firstOffset: firstOffset - 1, lastOffset },
  });
  assert.deepEqual(findingsOf(accepted), [`${firstOffset}-${lastOffset} discarded`]);
  assert.deepEqual(await world.consume(1), world.committed);
  assert.equal(world.batches(1).length, world.committed.size);
});
