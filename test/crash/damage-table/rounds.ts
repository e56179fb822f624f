/**
 * Each kind of file suffers each kind of damage on real disks. A round damages every cell of ./cells.ts
 * on one node, the checkpoints on the second and a metadata file on the third. Rounds differ in how the nodes stop, in
 * the last two damages, and in the pages that are hit.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { connect } from '#client/client.ts';
import { askScrubber } from '#client/scrubber.ts';
import { runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { isUnresolved } from '#engine/protocol/scrub-report.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { metadata, NodeClient, tryCreateTopic } from '../../support/clients/calls.ts';
import { type ClusterNode, TestCluster } from '../../support/nodes/cluster.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { type DamageKind, damageKinds } from '../../support/samples/file-damage.ts';
import { quickCleaner } from '../../support/samples/quick-compaction.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeed } from '../../support/samples/seeds.ts';
import * as table from './cells.ts';
import * as records from './table-records.ts';

const { topics, titleOf, directoryOf } = table;
const endings = ['a clean stop', 'kill -9', 'a power failure'] as const;
const roundCount = table.metadataFiles.length * damageKinds.length;
const cells = table.cellsOf(damageKinds);
const [checkpointVictim, partitionVictim, metadataVictim] = [1, 2, 3];
/** A scrub is repeated only if the one before has reported that something is left to do. */
const maxScrubs = 3;

const properties = {
  ...quickCleaner,
  'millrace.shards.min': '2',
  'millrace.shards.max': '2',
  'millrace.host.silence.ms': '0',
  'auto.leader.rebalance.enable': 'false',
  'transaction.partition.verification.enable': 'false',
  'metadata.log.max.record.bytes.between.snapshots': '4096',
  'replica.high.watermark.checkpoint.interval.ms': '300',
  'log.flush.offset.checkpoint.interval.ms': '300',
  'log.flush.start.offset.checkpoint.interval.ms': '300',
  // Retention must not take a damaged segment for an old one.
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '1000',
};

function kindOf(number: number): DamageKind {
  return damageKinds[number % damageKinds.length]!;
}

/** The damaged replica is the preferred leader of half of the cells. */
function replicasOf(cell: table.Cell, round: number): number[] {
  const others = [checkpointVictim, metadataVictim];
  return (table.numberOf(cell) + round) % 2 === 0 ? [partitionVictim, ...others] : [...others, partitionVictim];
}

async function partitionsOf(port: number) {
  const response = await metadata(port, ...topics);
  return cells.map(({ topic, partition }) =>
    response.topics.find(({ name }) => name === topic)?.partitions.find((each) => each.partitionIndex === partition),
  );
}

async function untilInSync({ nodes }: TestCluster): Promise<void> {
  let behind: string[] = [];
  const isInSync = async (port: number): Promise<boolean> => {
    const states = await partitionsOf(port);
    behind = cells.filter((_, at) => states[at]?.isrNodes.length !== 3 || states[at].leaderId < 0).map(titleOf);
    return behind.length === 0;
  };
  for (const { place } of nodes) {
    await eventually(() => isInSync(place.port)).catch((cause: unknown) => {
      throw new Error(`not in sync: ${behind.join('; ')}`, { cause });
    });
  }
}

async function fillTable(t: TestContext, cluster: TestCluster, round: number): Promise<void> {
  for (const topic of topics) {
    const replicas = cells.filter((cell) => cell.topic === topic).map((cell) => replicasOf(cell, round));
    const configs = {
      'min.insync.replicas': '2',
      'internal.segment.bytes': String(records.segmentBytes),
      'index.interval.bytes': '1000',
      'min.cleanable.dirty.ratio': '0.01',
      'cleanup.policy': topic === 'compacted' ? 'compact' : 'delete',
    };
    await eventually(() => tryCreateTopic(cluster.portOf(1), topic, replicas.length, { replicas, configs }));
  }
  await untilInSync(cluster);
  await cluster.informed();
  const groups = Map.groupBy(cells, (cell) => `${cell.topic} ${replicasOf(cell, round)[0]}`);
  const fill = async (group: table.Cell[]): Promise<void> => {
    const { wire } = await NodeClient.connect(cluster.portOf(replicasOf(group[0]!, round)[0]!), t);
    await records.fill(wire, group);
  };
  await Promise.all([...groups.values()].map(fill));
  for (const node of cluster.nodes) await eventually(() => isAtRest(node), `node ${node.place.id} is at rest`);
}

/** Whether the node has compacted its logs, written a metadata snapshot, and checkpointed its high watermarks. */
function isAtRest({ directory }: ClusterNode): boolean {
  const offsetIn = (file: string, { topic, partition }: table.Cell): number =>
    Number(new RegExp(`^${topic} ${partition} (\\d+)$`, 'm').exec(file)?.[1]);
  const [committed, cleaned] = ['replication', 'cleaner'].map((name) =>
    readFileSync(join(directory, `${name}-offset-checkpoint`), 'utf8'),
  );
  const isCompacted = (cell: table.Cell): boolean => {
    const active = table.findFile(join(directory, directoryOf(cell)), { title: '', ending: '.log', index: -1 })!;
    return offsetIn(cleaned!, cell) === Number(active.slice(-24, -4));
  };
  return (
    table.metadataFiles.every((file) => table.findFile(join(directory, metadataLogDirectory), file)) &&
    cells.every((cell) => offsetIn(committed!, cell) >= records.endOffsetOf(cell.topic)) &&
    cells.every((cell) => cell.topic !== 'compacted' || isCompacted(cell))
  );
}

async function scrub(cluster: TestCluster): Promise<void> {
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  const leftOn = async ({ place: { id } }: ClusterNode): Promise<unknown[]> => {
    await eventually(() => askScrubber(client, id, { start: { topics: null, bytesPerSecond: 0 } }));
    const { pass, corruptions } = await eventually(async () => {
      const status = await askScrubber(client, id);
      return status!.pass!.endedMs >= 0 && status;
    });
    return [...pass!.skipped, ...corruptions.filter((each) => isUnresolved(each) || each.state === 'rebuilding')];
  };
  for (let count = 1; ; count++) {
    await untilInSync(cluster);
    const left = (await Promise.all(cluster.nodes.map(leftOn))).flat();
    if (left.length === 0) return untilInSync(cluster);
    assert.ok(count < maxScrubs, `left after ${count} scrubs: ${JSON.stringify(left)}`);
  }
}

/** Returns the cells in which a consumer of the leader gets something else than a prefix of the committed records. */
async function misreadCells(t: TestContext, cluster: TestCluster): Promise<string[]> {
  const clients = await Promise.all(cluster.nodes.map(({ place }) => NodeClient.connect(place.port, t)));
  const states = await partitionsOf(cluster.portOf(1));
  const misread: string[] = [];
  for (const [at, cell] of cells.entries()) {
    const read = await records.consume(clients[Math.max(1, states[at]!.leaderId) - 1]!.wire, cell);
    const committed = records.committedRecords(cell.topic);
    if (!isDeepStrictEqual(read, committed.slice(0, read.length))) misread.push(`${titleOf(cell)}: ${read}`);
  }
  return misread;
}

async function assertWhole(t: TestContext, { nodes }: TestCluster): Promise<void> {
  const flawed: string[] = [];
  for (const { place } of nodes) {
    const { wire } = await NodeClient.connect(place.port, t);
    for (const cell of cells) {
      // A follower learns the high watermark with its next fetch.
      await until(() => records.isCommitted(wire, cell), `node ${place.id} has the end of ${titleOf(cell)}`);
      const read = await records.consume(wire, cell);
      if (!isDeepStrictEqual(read, records.committedRecords(cell.topic)))
        flawed.push(`node ${place.id}, ${titleOf(cell)}: ${read}`);
    }
  }
  assert.deepEqual(flawed, []);
}

/** Makes the damaged replicas lead, and checks what only a leader takes from its indexes and producer snapshots. */
async function assertLeadsWell(t: TestContext, cluster: TestCluster): Promise<void> {
  const client = await NodeClient.connect(cluster.portOf(partitionVictim), t);
  const replicas = [partitionVictim, checkpointVictim, metadataVictim];
  const reassigned = topics.map((name) => ({
    name,
    partitions: cells
      .filter(({ topic }) => topic === name)
      .map(({ partition }) => ({ partitionIndex: partition, replicas })),
  }));
  await eventually(async () => {
    await client.wire.call(apiKey.AlterPartitionReassignments, 0, { timeoutMs: 30_000, topics: reassigned });
    await client.wire.call(apiKey.ElectLeaders, 2, { electionType: 0, topicPartitions: null, timeoutMs: 30_000 });
    return (await partitionsOf(cluster.portOf(partitionVictim))).every((state) => state?.leaderId === partitionVictim);
  });
  await cluster.informed();
  for (const cell of cells) {
    const { topic, partition } = cell;
    for (const number of [7, 20, records.batchCount - 1]) {
      const offset = await client.offset(topic, partition, records.timestampOf(number));
      assert.equal(offset, records.offsetOf(topic, number), `${titleOf(cell)}: the offset of a timestamp`);
    }
    // A producer of the first segment is known only from snapshots. Transactional ones have ended their transactions.
    const retried = topic === 'transactional' ? [] : [5];
    for (const number of [...retried, records.batchCount]) {
      const offsets = await records.produceBatch(client.wire, [cell], number);
      assert.deepEqual(offsets, [records.offsetOf(topic, number)], `${titleOf(cell)}: the offset of batch ${number}`);
    }
  }
}

function declareRound(round: number): void {
  const ending = endings[round % endings.length]!;
  const metadataFile = table.metadataFiles[Math.floor(round / damageKinds.length)]!;
  const title = `round ${round} of ${roundCount}: after ${ending}, every partition file is damaged, and ${metadataFile.title} is ${kindOf(round)}`;
  test(title, async (t) => {
    const random = new SeededRandom(freshSeed * roundCount + round);
    const cluster = await TestCluster.start(
      [1, 2, 3].map((id) => ({ id, properties })),
      t,
    );
    const { nodes } = cluster;
    await fillTable(t, cluster, round);

    await Promise.all(nodes.map((node) => (ending === 'a clean stop' ? node.stop() : node.kill())));
    // A reboot invalidates the running marker.
    if (ending === 'a power failure')
      for (const { directory } of nodes) rmSync(join(directory, runningMarkerName), { force: true });
    for (const cell of cells)
      table.damageFile(
        join(cluster.node(partitionVictim).directory, directoryOf(cell)),
        cell.file,
        cell.damage,
        new SeededRandom(table.numberOf(cell) + freshSeed * roundCount + round),
      );
    for (const [at, file] of table.checkpointFiles.entries())
      table.damageFile(cluster.node(checkpointVictim).directory, file, kindOf(round + at), random);
    table.damageFile(
      join(cluster.node(metadataVictim).directory, metadataLogDirectory),
      metadataFile,
      kindOf(round),
      random,
    );
    await Promise.all(nodes.map((node) => node.start()));

    try {
      assert.deepEqual(await misreadCells(t, cluster), []);
      await scrub(cluster);
      await assertWhole(t, cluster);
      await assertLeadsWell(t, cluster);
      await cluster.informed();
    } finally {
      // A shard's crash is the cause of any error above, or goes unnoticed if no connection was open at that moment.
      const crashes = nodes.flatMap(({ running }) => running.lines.filter((line) => line.includes('a shard died')));
      assert.deepEqual(crashes, []);
    }
    assert.deepEqual(
      nodes.filter(({ isRunning }) => !isRunning),
      [],
    );
  });
}

/** Declares the rounds in which the metadata file has this damage. They cover every metadata file and every ending. */
export function declareRounds(kind: DamageKind): void {
  for (let round = damageKinds.indexOf(kind); round < roundCount; round += damageKinds.length) declareRound(round);
}
