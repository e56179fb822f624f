/**
 * Runs seeded histories with transactions, elections, compaction and sleep, and then flips random bits in random files.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pick, SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { clusterTopic } from '../../support/worlds/replica-cluster.ts';
import { ScrubbedCluster } from '../../support/worlds/scrubbed-cluster.ts';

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
  world.cluster.flipBit(id, path, at, bit);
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
  await world.allowRebuilds();
  await writeHistory(world, random, isCompacted);
  for (const id of ids) assert.deepEqual(await world.scrub(id), [], 'a healthy log is reported');
  if (sleeps) await cluster.until(() => ids.every((id) => !cluster.nodes.get(id)!.isOpen(clusterTopic, 0)), 'sleep');
  await cluster.run(100);
  const before = ids.map((id) => world.files(id));
  const taken = new Set<number>();
  for (const id of random.oneIn(3) ? [pick(random, ids)] : [1, 2]) notes.push(flip(world, random, id, taken));
  await cluster.run(20);
  for (const id of [...ids, ...ids]) {
    const findings = await world.scrub(id);
    notes.push(`${id}: ${findings}`);
    if (!findings.some((each) => each.endsWith('rebuilding'))) continue;
    await cluster.run(20);
    await cluster.until(() => cluster.state(0).isr.length === nodes, `node ${id} is replicated again`);
    await world.replicated();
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

const fileKinds = [
  'log-start-offset',
  'replication-offset',
  'recovery-point',
  'cleaner-offset',
  'scrub-checkpoint',
  'leader-epoch',
  'partition.metadata',
  '.index',
  '.timeindex',
  '.txnindex',
  '.snapshot',
  '.log',
  'compaction-checkpoint',
];

/** The node loads the corrupt file at startup and then becomes leader, so the other replica adopts its state. */
async function runWithRestart(seed: number, notes: string[]): Promise<void> {
  const random = new SeededRandom(seed);
  const kind = fileKinds[seed % fileKinds.length]!;
  const isCompacted = kind === 'cleaner-offset' || kind === 'compaction-checkpoint';
  const world = await ScrubbedCluster.start({ seed, nodes: 2, isCompacted });
  const { cluster } = world;
  await writeHistory(world, random, isCompacted);
  const startOffset = isCompacted ? 0 : world.batches(1)[7]!.offset;
  for (const id of [1, 2]) {
    const replica = await world.replica(id);
    replica.log.retention.deleteRecordsBefore(startOffset);
    replica.logChanged('start');
  }
  const expected = new Map([...world.committed].filter(([offset]) => offset >= startOffset));
  await world.scrub(1);
  await cluster.run(300);
  await cluster.finish(cluster.nodes.get(1)!.writeCheckpoints());
  cluster.kill(1);
  cluster.fence(1);
  const files = Object.entries(cluster.disks.get(1)!.contents()).filter(([, { length }]) => length > 0);
  for (const [path] of files)
    assert.ok(
      fileKinds.some((each) => path.includes(each)),
      `${path} is never flipped`,
    );
  const ofKind = files.filter(([path]) => path.includes(kind));
  const [path, { length }] = pick(random, ofKind.length > 0 ? ofKind : files);
  // Low bits turn one digit into another, which no parser notices.
  const [at, bit] = [random.below(length), random.below(random.oneIn(2) ? 2 : 8)];
  notes.push(`bit ${bit} at ${at} of ${path}`);
  cluster.flipBit(1, path, at, bit);
  await cluster.run(20);
  await cluster.restart(1);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  cluster.controller.moveLeader(cluster.controller.topics[0]!, 0);
  cluster.publish();
  await cluster.run(40);
  await world.scrub(1);
  await world.replicated();
  for (const id of [1, 2]) {
    assert.deepEqual(await world.scrub(id), []);
    const seen = new Map([...(await world.consume(id))].filter(([offset]) => offset >= startOffset));
    assert.deepEqual(latest(seen), latest(expected));
    if (!isCompacted) assert.deepEqual(seen, expected);
  }
}

/** Seeds 44 and 98 corrupt partition.metadata; 77 and 118 corrupt transactions that only one replica has compacted. */
const seeds = [...freshSeeds(17), 44, 77, 98, 118];

test(`a scrub leaves every replica intact: ${seeds.length} seeds`, () => assertSeeds(run));
test(`a restart with a flipped bit loses no record: ${seeds.length} seeds`, () => assertSeeds(runWithRestart));

async function assertSeeds(scenario: typeof run): Promise<void> {
  const failures: string[] = [];
  for (const seed of seeds) {
    const notes: string[] = [];
    await scenario(seed, notes).catch((error: Error) =>
      failures.push(`MILLRACE_SEED=${seed}: ${error.message.slice(0, 200)}\n${notes.join('; ')}`),
    );
  }
  assert.equal(failures.length, 0, failures.join('\n'));
}
