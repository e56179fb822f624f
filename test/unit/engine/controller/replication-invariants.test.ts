import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import fc from '../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../support/samples/seeds.ts';
import { dumpCommitted } from '../../../support/worlds/dump-image.ts';
import { FakeBrokers, uuid } from '../../../support/worlds/fake-brokers.ts';

const ids = [11, 12, 13, 14];
const topics = ['t', 'u', 'v'];

/** A cluster event: its kind and three parameters. */
type Event = readonly [kind: number, a: number, b: number, c: number];

const event: fc.Arbitrary<Event> = fc.tuple(fc.nat(13), fc.nat(999), fc.nat(999), fc.nat(999));

function subset(from: readonly number[], bits: number): number[] {
  return from.filter((_, i) => ((bits >> i) & 1) === 1);
}

/** A broker in controlled shutdown keeps requesting it. */
function sendHeartbeat(cluster: FakeBrokers, id: number, wants: Parameters<FakeBrokers['heartbeat']>[1]): void {
  const isLeaving = cluster.image.written.broker(id)?.inControlledShutdown === true;
  cluster.heartbeat(id, isLeaving ? { ...wants, shutDown: true } : wants);
}

function applyEvent(cluster: FakeBrokers, [kind, a, b, c]: Event): void {
  const id = ids[a % ids.length];
  const topic = topics[b % topics.length];
  const exists = cluster.image.written.topicByName(topic) !== undefined;
  switch (kind) {
    case 0:
      cluster.register(id, (cluster.brokers.get(id)?.incarnation ?? 0) + (c % 2), c % 3 === 0, 2);
      return;
    case 1:
    case 2:
      sendHeartbeat(cluster, id, {});
      return;
    case 3:
      sendHeartbeat(cluster, id, { fence: true });
      return;
    case 4:
      sendHeartbeat(cluster, id, c % 2 === 0 ? { shutDown: true, offset: 0 } : { shutDown: true });
      return;
    case 5:
      sendHeartbeat(cluster, id, { offline: [uuid('directory', id, c % 2)] });
      return;
    case 6:
      cluster.clock.advance(b * 20);
      return;
    case 7: {
      const replicas = subset(ids, (a % 15) + 1);
      const configs = { 'min.insync.replicas': String(1 + (c % 3)) };
      const unclean = c % 7 === 0 ? { 'unclean.leader.election.enable': 'true' } : {};
      cluster.createTopic(topic, [replicas, [...replicas].reverse()], { ...configs, ...unclean });
      return;
    }
    case 8:
    case 9:
      if (exists && cluster.partition(topic, a % 2).leader !== -1) {
        const partition = cluster.partition(topic, a % 2);
        cluster.alterIsr(topic, a % 2, [partition.leader, ...subset(partition.replicas, c)].filter(isFirst));
      }
      return;
    case 10:
      if (exists) cluster.reassign(topic, a % 2, c % 4 === 0 ? null : subset(ids, (c % 15) + 1));
      return;
    case 11: {
      const topicPartitions = exists ? [{ topic, partitions: [0, 1] }] : null;
      cluster.send(43, 2, { electionType: c % 2, topicPartitions, timeoutMs: 1000 });
      return;
    }
    case 12:
      if (c % 3 === 0) cluster.send(64, 0, { brokerId: id });
      else if (exists) cluster.setConfig(2, topic, 'min.insync.replicas', String(1 + (c % 3)));
      return;
    default:
      takeOver(cluster, c);
  }
}

/** Deposes and re-elects the controller, which loses some of its latest records. */
function takeOver(cluster: FakeBrokers, losing: number): void {
  if (losing % 2 === 0) {
    cluster.log.autoCommit = false;
    cluster.heartbeat(ids[losing % ids.length], { fence: true });
  }
  cluster.log.resign();
  cluster.log.autoCommit = true;
  cluster.log.lead();
}

function isFirst(value: number, index: number, list: readonly number[]): boolean {
  return list.indexOf(value) === index;
}

function isWithin(list: readonly number[], of: readonly number[]): boolean {
  return list.every((id) => of.includes(id)) && list.every(isFirst);
}

function checkPartition(name: string, partition: PartitionState, before: PartitionState | undefined): void {
  const { replicas, isr, elr, leader, lastKnownElr, addingReplicas, removingReplicas, directories } = partition;
  const seen = `${name}: ${JSON.stringify(partition)}`;
  assert.ok(replicas.length > 0 && replicas.every(isFirst), seen);
  assert.ok(isWithin(isr, replicas), `ISR within replicas: ${seen}`);
  assert.ok(isWithin(elr, replicas) && !elr.some((id) => isr.includes(id)), `ELR apart from ISR: ${seen}`);
  assert.ok(leader === -1 || isr.includes(leader), `the leader is in the ISR: ${seen}`);
  assert.ok(isr.length > 0 || leader === -1, seen);
  assert.ok(lastKnownElr.length <= 1 && (leader === -1 || lastKnownElr.length === 0), `last known leader: ${seen}`);
  assert.ok(isWithin(addingReplicas, replicas) && isWithin(removingReplicas, replicas), `reassignment: ${seen}`);
  assert.equal(directories.length, replicas.length, seen);
  if (before === undefined) return;
  assert.ok(partition.leaderEpoch >= before.leaderEpoch && partition.partitionEpoch >= before.partitionEpoch, seen);
  if (leader !== before.leader)
    assert.ok(partition.leaderEpoch > before.leaderEpoch, `a leader has its epoch: ${seen}`);
  const isSame =
    JSON.stringify({ ...partition, partitionEpoch: 0 }) === JSON.stringify({ ...before, partitionEpoch: 0 });
  assert.ok(isSame || partition.partitionEpoch > before.partitionEpoch, `every change has its epoch: ${seen}`);
}

/**
 * A fenced broker never leads, and one in controlled shutdown leads only partitions that have yet to be moved.
 * Single-replica partitions keep their leader.
 */
function checkLeaders(cluster: FakeBrokers, partition: PartitionState, inParts: boolean): void {
  if (partition.leader === -1 || partition.replicas.length === 1) return;
  const broker = cluster.image.written.broker(partition.leader);
  assert.ok(
    broker !== undefined && !broker.fenced && (inParts || !broker.inControlledShutdown),
    JSON.stringify(partition),
  );
}

function checkAll(cluster: FakeBrokers, before: Map<string, PartitionState>, inParts: boolean): void {
  for (const [topicId, { name }] of cluster.image.written.topics()) {
    for (let i = 0; i < cluster.image.written.partitionCount(topicId); i++) {
      const partition = cluster.partition(name, i);
      checkPartition(`${name}-${i}`, partition, before.get(`${topicId}-${i}`));
      checkLeaders(cluster, partition, inParts);
      before.set(`${topicId}-${i}`, partition);
    }
  }
}

/** Builds an image by replaying the log from its beginning. */
function replayed(cluster: FakeBrokers): MetadataImage {
  const image = new MetadataImage();
  for (const [offset, record] of cluster.log.records.entries()) image.replay(record, offset);
  image.commit(cluster.log.endOffset(), 1, 0);
  return image;
}

/** Builds an image from a snapshot. */
function restored(cluster: FakeBrokers): MetadataImage {
  const image = new MetadataImage();
  image.beginSnapshot();
  const records = cluster.image.snapshotRecords();
  for (let next = records.next(); next.done !== true; next = records.next()) image.replay(next.value, 0);
  image.endSnapshot(cluster.log.endOffset(), 1, 0);
  return image;
}

describe("the controller's replication decisions", () => {
  const keepsInvariants = (overrides: { readonly changesPerPart?: number }): void => {
    fc.assert(
      fc.property(fc.array(event, { minLength: 20, maxLength: 120 }), (events) => {
        const cluster = new FakeBrokers(overrides);
        for (const id of ids) {
          cluster.register(id, 0, false, 2);
          cluster.heartbeat(id);
        }
        const before = new Map<string, PartitionState>();
        for (const one of events) {
          applyEvent(cluster, one);
          checkAll(cluster, before, overrides.changesPerPart !== undefined);
        }
        const expected = dumpCommitted(cluster.image);
        assert.deepEqual(dumpCommitted(replayed(cluster)), expected);
        assert.deepEqual(dumpCommitted(restored(cluster)), expected);
      }),
      freshRuns(100),
    );
  };

  it('invariants hold for any event history, and every node replays the same state', () => {
    keepsInvariants({});
  });

  it('invariants hold when decisions are made in parts', () => {
    for (const changesPerPart of [1, 2]) keepsInvariants({ changesPerPart });
  });

  it('never adds a broker to an ISR if it has re-registered since the leader last heard from it', () => {
    fc.assert(
      fc.property(fc.array(event, { minLength: 10, maxLength: 60 }), (events) => {
        const cluster = new FakeBrokers();
        cluster.start(...ids);
        for (const one of events) {
          const start = cluster.log.records.length;
          const epochs = new Map(ids.map((id) => [id, cluster.image.written.broker(id)?.epoch]));
          applyEvent(cluster, one);
          for (const { apiKey, message } of cluster.log.records.slice(start)) {
            if (apiKey !== recordKey.registerBroker) continue;
            const { brokerId, fenced } = message as { brokerId: number; fenced: boolean };
            if (!fenced) continue;
            const isRetry = cluster.image.written.broker(brokerId)?.epoch === epochs.get(brokerId);
            for (const [topicId] of cluster.image.written.topics()) {
              for (let i = 0; i < cluster.image.written.partitionCount(topicId); i++) {
                const partition = cluster.image.written.partition(topicId, i);
                // An only replica that is reassigned while its broker is fenced stays in the ISR until a restart.
                const isLast = partition?.leader === -1 && partition.isr.length === 1;
                const isOnly = partition?.replicas.length === 1 || (isRetry && isLast);
                assert.ok(
                  isOnly || !partition?.isr.includes(brokerId),
                  `a new registration of ${brokerId} is in no ISR`,
                );
              }
            }
          }
        }
      }),
      freshRuns(40),
    );
  });
});
