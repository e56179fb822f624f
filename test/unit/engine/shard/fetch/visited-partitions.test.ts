import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FetchSession } from '#engine/broker/fetch-session.ts';
import type { FollowedEntry } from '#engine/replica/following/fetcher-partitions.ts';
import { aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { privateField } from '../../../../support/worlds/private-field.ts';
import { allowAll, clusterTopic, ReplicaCluster, withAcls } from '../../../../support/worlds/replica-cluster.ts';
import { SessionConsumer } from '../../../../support/worlds/session-consumer.ts';

type Visits = Record<string, number>;

const valuesOf = <T>(owner: object, map: string): T[] => [...privateField<Map<unknown, T>>(owner, map).values()];

/** Counts every read of these fields of the objects. */
function countReads(objects: Iterable<object>, fields: readonly string[], onRead: () => void): number {
  const values = new WeakMap<object, Record<string, unknown>>();
  const accessors = fields.map((field) => ({
    get(): unknown {
      onRead();
      return values.get(this)![field];
    },
    set(value: unknown) {
      values.get(this)![field] = value;
    },
  }));
  let count = 0;
  for (const object of objects) {
    assert.ok(fields.every((field) => field in object));
    values.set(object, { ...object });
    for (const [index, field] of fields.entries()) Object.defineProperty(object, field, accessors[index]);
    count += 1;
  }
  return count;
}

/** Counts the visits to everything that the two nodes keep for the chosen partitions. */
function countVisits(cluster: ReplicaCluster, isChosen: (partition: number) => boolean, expectedCount: number): Visits {
  const [leader, follower] = [1, 2].map((id) => cluster.nodes.get(id)!.shards);
  const sessions = leader
    .flatMap((shard) => valuesOf<FetchSession>(privateField(shard, 'fetchSessions'), 'sessions'))
    .filter((each) => each.isFetching);
  const inSessions = (privileged: boolean) =>
    sessions
      .filter((session) => session.privileged === privileged)
      .flatMap(({ partitions }) => partitions.filter(({ partition }) => isChosen(partition)));
  const replicasOn = (shards: typeof leader) =>
    shards.flatMap(({ replicas }) => [...replicas.table.live()]).filter(({ identity }) => isChosen(identity.partition));
  const fetcherEntries = follower
    .flatMap(({ replication }) => valuesOf<object>(replication.fetchers!, 'fetchers'))
    .flatMap((fetcher) => valuesOf<FollowedEntry>(privateField(fetcher, 'partitions'), 'entries'))
    .filter(({ followed }) => isChosen(followed.partition));
  const sessionFields = ['row', 'rank', 'hasChanged', 'isOnReadyList', 'records', 'sessionTopic'];
  const places = {
    consumerSession: [inSessions(false), sessionFields],
    followerSession: [inSessions(true), sessionFields],
    leaderReplica: [replicasOn(leader), ['openLog', 'identity']],
    followerReplica: [replicasOn(follower), ['openLog', 'identity']],
    fetcher: [fetcherEntries, ['followed', 'state', 'isInSession', 'sentEndOffset', 'backoff', 'isChanged']],
  } as const;
  const visits: Visits = {};
  for (const [place, [objects, fields]] of Object.entries(places)) {
    visits[place] = 0;
    assert.equal(
      countReads(objects, fields, () => void (visits[place] += 1)),
      expectedCount,
      place,
    );
  }
  return visits;
}

for (const shards of [1, 4]) {
  for (const count of [10, 10_000]) {
    test(`fetches visit only the one busy partition out of ${count}, with ${shards} shards and ACLs`, async () => {
      const options = { nodes: 2, shards, partitions: count, leader: 1, properties: withAcls, checksFetches: false };
      const acls = [
        allowAll(aclResource.Topic, aclOperation.All),
        allowAll(aclResource.Cluster, aclOperation.ClusterAction),
      ];
      const cluster = await ReplicaCluster.start({ ...options, acls });
      // Maintenance visits every open partition once a second, whatever is fetched.
      for (const node of cluster.nodes.values()) node.tick = () => {};
      const all = Array.from({ length: count }, (_, index) => index);
      const consumer = new SessionConsumer(cluster, 1, all);
      consumer.request = { ...consumer.request, maxWaitMs: 500 };
      await cluster.until(() => consumer.latest.size === count, 'the consumer has a session');
      for (const index of all) cluster.nodes.get(1)!.partition(clusterTopic, index).sleepState.wake();
      await cluster.run(1700, 5);

      const ofIdle = countVisits(cluster, (partition) => partition !== 3, count - 1);
      const ofBusy = countVisits(cluster, (partition) => partition === 3, 1);
      // Reset the counts, because the search for the busy partition visited the idle ones.
      for (const place in ofIdle) ofIdle[place] = 0;
      for (let sent = 1; sent <= 10; sent++) {
        assert.equal((await cluster.produceAndWait(1, 3, testBatch()))?.errorCode, 0);
        await cluster.until(() => consumer.offsets.get(3) === sent, 'the record is consumed', 50);
      }
      await cluster.run(1100, 5);
      for (const [place, visits] of Object.entries(ofBusy)) assert.ok(visits >= 10, place);
      const [whileBusy, responseCount] = [{ ...ofBusy }, consumer.responseCount];
      await cluster.run(2000, 5);
      assert.ok(consumer.responseCount >= responseCount + 3);
      assert.deepEqual(ofBusy, whileBusy);
      for (const [place, visits] of Object.entries(ofIdle)) assert.equal(visits, 0, place);
    });
  }
}
