/** Seeded histories with transactions, elections, compaction and sleep, after which any bit of any file is flipped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../../support/nodes/run-length.ts';
import { pick, SeededRandom } from '../../support/samples/seeded-random.ts';
import { clusterTopic } from '../../support/worlds/replica-cluster.ts';
import { range } from '../run-seeds.ts';
import { ScrubbedCluster } from './scrubbed-cluster.ts';

async function writeHistory(world: ScrubbedCluster, random: SeededRandom, isCompacted: boolean): Promise<void> {
  const { cluster } = world;
  for (let step = 0; step < 60; step++) {
    const keys = Array.from({ length: 1 + random.below(3) }, () => `k${random.below(25)}`);
    const producer = 1 + random.below(2);
    if (random.oneIn(6)) await world.end(producer, random.oneIn(2) ? 'abort' : 'commit');
    else await world.write(keys, random.oneIn(3) ? producer : undefined);
    if (!random.oneIn(8)) continue;
    await world.replicated();
    if (isCompacted) await world.compact(pick(random, [...cluster.nodes.keys()]));
    if (!random.oneIn(3)) continue;
    cluster.controller.moveLeader(cluster.controller.topics[0]!, 0);
    cluster.publish();
    await cluster.run(40);
  }
  for (const producer of [1, 2]) await world.end(producer, 'commit');
  await world.replicated();
}

/** Two replicas are never damaged in the same batch. */
function flip(world: ScrubbedCluster, random: SeededRandom, id: number, taken: Set<number>): string {
  const batch = pick(
    random,
    world.batches(id).filter(({ offset }) => !taken.has(offset)),
  );
  taken.add(batch.offset);
  const [other, { length }] = pick(random, world.files(id, /(index|snapshot|checkpoint|metadata)$/));
  const [path, at] = random.oneIn(3)
    ? [other, random.below(length)]
    : [batch.path, batch.at + random.below(random.oneIn(2) ? 17 : batch.length)];
  const bit = random.below(8);
  world.cluster.turnBit(id, path, at, bit);
  return `node ${id}: bit ${bit} at ${at} of ${path}${path === batch.path ? ` (byte ${at - batch.at} of offset ${batch.offset})` : ''}`;
}

function latest(records: ReadonlyMap<number, string>): Map<string, number> {
  return new Map([...records].sort(([a], [b]) => a - b).map(([offset, key]) => [key, offset]));
}

async function run(seed: number, notes: string[]): Promise<void> {
  const random = new SeededRandom(seed);
  const [isCompacted, sleeps, nodes] = [random.oneIn(2), random.oneIn(3), 2 + random.below(2)];
  const properties = sleeps ? { 'millrace.partition.idle.ms': '2000' } : {};
  const world = await ScrubbedCluster.start({ seed, nodes, isCompacted, properties, diskMs: random.below(2) / 4 });
  const { cluster } = world;
  const ids = [...cluster.nodes.keys()];
  notes.push(JSON.stringify({ isCompacted, sleeps, nodes }));
  await writeHistory(world, random, isCompacted);
  for (const id of ids) assert.deepEqual(await world.scrub(id), [], 'a healthy log is reported');
  if (sleeps) await cluster.until(() => ids.every((id) => !cluster.nodes.get(id)!.isOpen(clusterTopic, 0)), 'sleep');
  await cluster.run(100);
  const before = ids.map((id) => world.files(id));
  const taken = new Set<number>();
  for (const id of random.oneIn(3) ? [pick(random, ids)] : [1, 2]) notes.push(flip(world, random, id, taken));
  await cluster.run(20);
  for (const id of [...ids, ...ids]) notes.push(`${id}: ${await world.scrub(id)}`);
  // Compacted transactions are copied only from a replica that has compacted them too.
  for (const id of ids) {
    if (!(await world.ask(id)).corruptions.some(({ detail }) => detail.includes('has compacted these'))) continue;
    for (const other of ids) if (other !== id) await world.compact(other);
    await world.scrub(id);
  }
  notes.push(
    ...cluster.logger.lines
      .filter(({ level }) => level === 'error')
      .map(({ message, fields }) => `${message} ${JSON.stringify(fields)}`),
  );
  for (const id of ids) {
    assert.deepEqual(await world.scrub(id), []);
    const seen = await world.consume(id);
    for (const [offset, key] of seen) assert.equal(world.committed.get(offset), key, `offset ${offset} was aborted`);
    assert.deepEqual(latest(seen), latest(world.committed));
    if (isCompacted) continue;
    assert.equal(seen.size, world.committed.size);
    assert.ok(JSON.stringify(world.files(id)) === JSON.stringify(before[id - 1]), `the segments of node ${id} differ`);
  }
  await world.write(['last']);
  await world.replicated();
}

/** Seeds 44 and 98 corrupt partition.metadata; 77 and 118 must wait for another replica's cleaner. */
const only = process.env.MILLRACE_SEED;
const seeds = only === undefined ? byLength([...range(1, 20), 44, 77, 98, 118], [...range(1, 170)]) : [Number(only)];

test(`after a scrub every replica is whole: ${seeds.length} seeds`, async () => {
  const failures: string[] = [];
  for (const seed of seeds) {
    const notes: string[] = [];
    await run(seed, notes).catch((error: Error) =>
      failures.push(`MILLRACE_SEED=${seed}: ${error.message.slice(0, 200)}\n${notes.join('; ')}`),
    );
  }
  assert.equal(failures.length, 0, failures.join('\n'));
});
