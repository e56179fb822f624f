import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { deleteTopics } from '#engine/controller/apis/20-delete-topics.ts';
import { createPartitions } from '#engine/controller/apis/37-create-partitions.ts';
import { incrementalAlterConfigs } from '#engine/controller/apis/44-incremental-alter-configs.ts';
import { updateFeatures } from '#engine/controller/apis/57-update-features.ts';
import { allocateProducerIds } from '#engine/controller/apis/67-allocate-producer-ids.ts';
import { fenceBroker, unfenceBroker } from '#engine/controller/broker-lifecycle.ts';
import type { DecisionContext } from '#engine/controller/decision.ts';
import { PartitionChanger } from '#engine/controller/partition-changer.ts';
import { type PartitionChange, partitionChangeRecord } from '#engine/controller/records.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MetadataRecord } from '#engine/protocol/record-frame.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { loadMetadataRecordCodec } from '#engine/quorum/metadata-record-codec.ts';
import { assertProportional } from '../../../../support/nodes/growth.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { DecisionFixture } from '../../../../support/worlds/controller-fixture.ts';
import { dumpCommitted, dumpWritten } from '../../../../support/worlds/dump-image.ts';

const names = ['a.b', 'a_b', 'c', 'd', '__consumer_offsets'];

/** Records of one random admin operation against the written state. */
function operate(context: DecisionContext, kind: number, pick: number): readonly MetadataRecord[] {
  const name = names[pick % names.length];
  const broker = context.image.broker(1);
  switch (kind % 7) {
    case 0: {
      const configs = pick % 2 === 0 ? [{ name: 'flush.ms', value: String(pick) }] : [];
      const topic = { name, numPartitions: 1 + (pick % 3), replicationFactor: 1, assignments: [], configs };
      return createTopics(context, { topics: [topic], timeoutMs: 1, validateOnly: false } as never).records;
    }
    case 1:
      return deleteTopics(context, { topics: [{ name, topicId: zeroUuid }], topicNames: [] } as never).records;
    case 2: {
      const topic = { name, count: 2 + (pick % 6), assignments: null };
      return createPartitions(context, { topics: [topic], timeoutMs: 1, validateOnly: false } as never).records;
    }
    case 3: {
      const configs = [{ name: 'retention.ms', configOperation: pick % 2, value: String(pick) }];
      const resources = [{ resourceType: 2, resourceName: name, configs }];
      return incrementalAlterConfigs(context, { resources, validateOnly: false } as never).records;
    }
    case 4: {
      const level = pick % 2;
      const update = { feature: 'group.version', maxVersionLevel: level, upgradeType: level === 1 ? 1 : 2 };
      return updateFeatures(context, { featureUpdates: [update], validateOnly: false } as never).records;
    }
    case 5:
      return allocateProducerIds(context, { brokerId: 1, brokerEpoch: 7n } as never).records;
    default: {
      const changer = new PartitionChanger(context);
      if (broker?.fenced === true) unfenceBroker(changer, broker);
      else if (broker !== undefined) fenceBroker(changer, broker);
      return changer.records;
    }
  }
}

const codec = await loadMetadataRecordCodec();

/** Round-trips the record through its log encoding. */
function fromLog(record: MetadataRecord): MetadataRecord {
  const writer = new Writer();
  codec.encode(writer, record);
  return codec.decode(new Reader(writer.toBytes()));
}

/** The image that has exactly these records, all committed. */
function imageOf(records: readonly MetadataRecord[]): MetadataImage {
  const image = new MetadataImage();
  records.forEach((record, offset) => {
    image.replay(fromLog(record), offset);
  });
  image.commit(records.length, 1, 0);
  return image;
}

function loaded(snapshot: readonly MetadataRecord[], offset: number): MetadataImage {
  const image = new MetadataImage();
  image.beginSnapshot();
  for (const record of snapshot) image.replay(fromLog(record), offset - 1);
  image.endSnapshot(offset, 1, 0);
  return image;
}

function drain(records: Iterator<MetadataRecord>, into: MetadataRecord[], max = Number.POSITIVE_INFINITY): void {
  for (let i = 0; i < max; i++) {
    const next = records.next();
    if (next.done === true) return;
    into.push(next.value);
  }
}

const steps = fc.array(fc.tuple(fc.nat(9), fc.nat(1000)), { maxLength: 60 });

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('metadata image', () => {
  it('matches a replay of the committed and written records, even after uncommitted ones are dropped', () => {
    fc.assert(
      fc.property(steps, (script) => {
        const fixture = new DecisionFixture();
        const { image, records } = fixture;
        let committed = records.length;
        for (const [kind, pick] of script) {
          if (kind === 7) {
            committed += pick % (records.length - committed + 1);
            image.commit(committed, 1, 0);
          } else if (kind === 8) {
            image.drop();
            records.length = committed;
          } else {
            for (const record of operate(fixture.context(7), kind, pick)) {
              image.replay(record, records.length);
              records.push(record);
            }
          }
          assert.deepEqual(dumpWritten(image), dumpCommitted(imageOf(records)));
          assert.deepEqual(dumpCommitted(image), dumpCommitted(imageOf(records.slice(0, committed))));
        }
      }),
      { numRuns: 60 },
    );
  });

  it('is reproduced by a snapshot that is taken during changes', () => {
    fc.assert(
      fc.property(steps, fc.nat(30), fc.integer({ min: 1, max: 5 }), (script, startAt, slice) => {
        const fixture = new DecisionFixture();
        const { image, records } = fixture;
        let drawing: Iterator<MetadataRecord> | null = null;
        let expected: object | null = null;
        let offset = 0;
        const snapshot: MetadataRecord[] = [];
        script.forEach(([kind, pick], i) => {
          if (i === startAt) {
            drawing = image.snapshotRecords();
            expected = dumpCommitted(image);
            offset = records.length;
          }
          fixture.apply(operate(fixture.context(7), kind, pick));
          if (drawing !== null) drain(drawing, snapshot, slice);
        });
        if (drawing === null) {
          drawing = image.snapshotRecords();
          expected = dumpCommitted(image);
          offset = records.length;
        }
        drain(drawing, snapshot);
        assert.deepEqual(dumpCommitted(loaded(snapshot, offset)), expected);
      }),
      { numRuns: 100 },
    );
  });

  it('handles many configs of one resource in linear time', async () => {
    const configs = (count: number): MetadataRecord[] =>
      Array.from({ length: count }, (_, i) => ({
        apiKey: recordKey.config,
        version: 0,
        message: { resourceType: 4, resourceName: '', name: `key${i}`, value: '1' },
      }));
    await assertProportional(1000, (count) => {
      assert.equal(loaded(configs(count), count).committed.configs(4, '').size, count);
    });
    await assertProportional(1000, (count) => {
      assert.equal(imageOf(configs(count)).committed.configs(4, '').size, count);
    });
  });

  it('never mutates a config map that it has returned to a caller', () => {
    const config = (value: string | null) => ({
      apiKey: recordKey.config,
      version: 0,
      message: { resourceType: 4, resourceName: '', name: 'a', value },
    });
    const image = imageOf([config('1')]);
    const first = image.written.configs(4, '');
    assert.equal(image.written.configs(4, ''), first);
    image.replay(config('2'), 1);
    const second = image.written.configs(4, '');
    image.replay(config(null), 2);
    const committed = image.committed.configs(4, '');
    image.commit(3, 1, 0);
    assert.deepEqual(
      [first, second, committed].map((read) => read.get('a')),
      ['1', '2', '1'],
    );
    assert.equal(image.committed.configs(4, '').size + image.written.configs(4, '').size, 0);
  });

  it('keeps ACL and quota records in snapshots until they are removed', () => {
    const acl = {
      id: 'kkaMJXXRSg282wqUKvZ73A',
      resourceType: 2,
      resourceName: 'a',
      patternType: 3,
      principal: 'User:x',
      host: '*',
      operation: 3,
      permissionType: 3,
    };
    const quota = { entity: [{ entityType: 'user', entityName: null }], key: 'x', value: 1, remove: false };
    const entry = { apiKey: recordKey.accessControlEntry, version: 0, message: acl };
    const limit = { apiKey: recordKey.clientQuota, version: 0, message: quota };
    const image = imageOf([entry, limit]);
    const kept: MetadataRecord[] = [];
    drain(image.snapshotRecords(), kept);
    assert.deepEqual(kept, [fromLog(entry), fromLog(limit)]);
    image.replay({ apiKey: recordKey.removeAccessControlEntry, version: 0, message: { id: acl.id } }, 2);
    image.replay({ apiKey: recordKey.clientQuota, version: 0, message: { ...quota, remove: true } }, 3);
    image.commit(4, 1, 0);
    const rest: MetadataRecord[] = [];
    drain(image.snapshotRecords(), rest);
    assert.deepEqual(rest, []);
  });

  it('keeps credentials when their read buffer is reused', () => {
    const key = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
    const message = { name: 'ann', mechanism: 1, salt: key(1), storedKey: key(2), serverKey: key(3), iterations: 4096 };
    const writer = new Writer();
    codec.encode(writer, { apiKey: recordKey.userScramCredential, version: 0, message });
    const window = writer.toBytes();
    const image = new MetadataImage();
    image.replay(codec.decode(new Reader(window)), 0);
    window.fill(0);
    image.commit(1, 1, 0);
    const { unknownTaggedFields: _, ...kept } = image.snapshotRecords().next().value.message;
    assert.deepEqual(kept, message);
  });

  it('commits a metadata transaction atomically at its end', () => {
    const level = (name: string, featureLevel: number) => ({
      apiKey: recordKey.featureLevel,
      version: 0,
      message: { name, featureLevel },
    });
    const image = new MetadataImage();
    image.replay(level('metadata.version', 30), 0);
    image.replay({ apiKey: recordKey.beginTransaction, version: 0, message: { name: 't' } }, 1);
    image.replay(level('group.version', 1), 2);
    image.commit(3, 1, 0);
    assert.equal(image.inTransaction, true);
    assert.deepEqual([...image.committed.features], [['metadata.version', 30]]);
    image.replay({ apiKey: recordKey.abortTransaction, version: 0, message: { reason: null } }, 3);
    image.replay(level('share.version', 1), 4);
    image.commit(5, 1, 0);
    assert.deepEqual(
      [...image.committed.features],
      [
        ['metadata.version', 30],
        ['share.version', 1],
      ],
    );
    image.replay({ apiKey: recordKey.beginTransaction, version: 0, message: { name: 't' } }, 5);
    image.replay(level('group.version', 1), 6);
    image.replay({ apiKey: recordKey.endTransaction, version: 0, message: {} }, 7);
    image.commit(8, 1, 0);
    assert.equal(image.committed.features.get('group.version'), 1);
    assert.equal(image.committed.offset, 7);
    // A leader that resigns within a transaction keeps the part of it that is committed to the log.
    image.replay({ apiKey: recordKey.beginTransaction, version: 0, message: { name: 't' } }, 8);
    image.replay(level('streams.version', 1), 9);
    image.commit(10, 1, 0);
    image.replay(level('transaction.version', 2), 10);
    image.drop();
    assert.deepEqual(
      [image.written.featureLevel('streams.version'), image.written.featureLevel('transaction.version')],
      [1, 0],
    );
    image.replay({ apiKey: recordKey.endTransaction, version: 0, message: {} }, 10);
    image.commit(11, 2, 0);
    assert.deepEqual(
      [image.committed.features.get('streams.version'), image.committed.features.get('transaction.version')],
      [1, undefined],
    );
  });

  it('counts the elections of leaders that were neither in sync nor eligible', () => {
    const fixture = new DecisionFixture();
    fixture.apply(operate(fixture.context(7), 0, 2));
    const { image } = fixture;
    const [topicId] = image.committed.topics.keys();
    let offset = image.committed.offset;
    const elections = (change: PartitionChange): number => {
      offset += 1;
      image.replay(partitionChangeRecord(topicId!, 0, change, 2), offset);
      return image.commit(offset + 1, 1, 0)!.uncleanElections;
    };
    assert.equal(elections({ leader: 1, isr: [1], elr: [2], replicas: [1, 2, 3] }), 0);
    assert.equal(elections({ leader: -1 }), 0);
    assert.equal(elections({ leader: 2, isr: [2], elr: [] }), 0, 'an eligible one has all committed records');
    assert.equal(elections({ leader: 3, isr: [3], leaderRecoveryState: 1 }), 1);
    assert.equal(elections({ isr: [3, 2], leaderRecoveryState: 0 }), 0);
    const reassign = (change: PartitionChange): void => {
      elections({ replicas: [1, 2, 3], leader: 1, isr: [1], leaderRecoveryState: 0, ...change });
    };
    const ended = { leader: 2, isr: [2], replicas: [2], addingReplicas: [], removingReplicas: [] };
    reassign({ addingReplicas: [2], removingReplicas: [1, 3] });
    assert.equal(elections(ended), 0, 'an added replica has caught up');
    reassign({ removingReplicas: [1, 3] });
    assert.equal(elections(ended), 0, 'a remaining replica has caught up');
    reassign({ addingReplicas: [1, 3] });
    assert.equal(elections(ended), 1, 'a cancellation has removed the only replica in sync');
    reassign({ addingReplicas: [2], removingReplicas: [1, 3] });
    assert.equal(elections({ leader: 2, isr: [2], leaderRecoveryState: 1 }), 1, 'an added replica has not caught up');
    assert.equal(elections({ leader: 3, isr: [3] }), 1, 'the previous leader was still recovering');
  });

  it('reports the differences between a snapshot and the previous state', () => {
    const before = new DecisionFixture();
    before.apply(operate(before.context(7), 0, 0));
    before.apply(operate(before.context(7), 0, 2));
    const after = new DecisionFixture(8);
    after.apply(operate(after.context(7), 0, 2));
    after.apply(operate(after.context(7), 0, 3));
    const snapshot: MetadataRecord[] = [];
    drain(after.image.snapshotRecords(), snapshot);
    before.image.beginSnapshot();
    for (const record of snapshot) before.image.replay(record, 40);
    const changes = before.image.endSnapshot(41, 2, 0);
    assert.deepEqual(dumpCommitted(before.image), dumpCommitted(after.image));
    assert.equal(changes.imageOffset, 40);
    const names = (topics: Iterable<{ readonly name: string }>) => [...topics].map(({ name }) => name).sort();
    assert.deepEqual(names([...changes.removedTopics.values()].map(({ topic }) => topic)), ['a.b', 'c']);
    assert.deepEqual(names(changes.createdTopics.values()), ['c', 'd']);
    assert.equal(changes.changedPartitions.size, 0, 'all partitions of a new topic are new');
  });
});
