/** Backups while transactions run. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { eventually } from '../../support/nodes/until.ts';
import { Backups, readPartitions, textOf } from './backups.ts';

const partitions = [0, 1, 2];

/** Each transaction writes its number into all partitions, and commits it as an offset. Every fifth is aborted. */
async function transact(
  client: Client,
  topic: string,
  id: string,
  shouldContinue: (count: number) => boolean,
): Promise<void> {
  const to = { coordinatorOf: { transaction: id }, isRepeatable: true, newestVersion: 3 };
  const { producerId, producerEpoch } = await eventually(async () => {
    const response = await client.call(
      apiKey.InitProducerId,
      { transactionalId: id, transactionTimeoutMs: 600_000 },
      to,
    );
    return response.errorCode === 0 && response;
  });
  const own = { transactionalId: id, producerId, producerEpoch };
  for (let number = 0; shouldContinue(number); number++) {
    await eventually(
      async () => (await client.call(apiKey.AddOffsetsToTxn, { ...own, groupId: id }, to)).errorCode === 0,
    );
    const v3 = {
      v3AndBelowTransactionalId: id,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
    };
    await client.call(apiKey.AddPartitionsToTxn, { ...v3, v3AndBelowTopics: [{ name: topic, partitions }] }, to);
    for (const partition of partitions) {
      const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence: number, isTransactional: true });
      const records = builder.append(Date.now(), Buffer.from(id), Buffer.from(String(number))).build(checksum);
      const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
      const request = { transactionalId: id, acks: -1, timeoutMs: 60_000, topicData };
      const response = await client.call(apiKey.Produce, request, {
        leaderOf: { topic, partition },
        newestVersion: 11,
      });
      assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
    }
    const topics = [
      { name: topic, partitions: [{ partitionIndex: 0, committedOffset: BigInt(number), committedMetadata: '' }] },
    ];
    await client.call(
      apiKey.TxnOffsetCommit,
      { ...own, groupId: id, topics },
      { coordinatorOf: { group: id }, newestVersion: 3 },
    );
    assert.equal((await client.call(apiKey.EndTxn, { ...own, committed: number % 5 !== 4 }, to)).errorCode, 0);
  }
}

/** These producers never bump their epoch, so a batch does not identify its transaction. */
export async function checkTransactionsAtomic(connect: () => Promise<Client>, backupCount: number): Promise<void> {
  await using client = await connect();
  await client.admin.createTopic({ name: 'ledger', partitions: partitions.length });
  const backups = new Backups(client, ['ledger']);
  const counts = new Map(['t1', 't2', 't3', 't4', 't5', 't6'].map((id) => [id, 0]));
  let isDone = false;
  const writing = Promise.all(
    [...counts.keys()].map(async (id) => {
      await using own = await connect();
      await transact(own, 'ledger', id, (count) => counts.set(id, count) && !isDone);
    }),
  );
  const checking = async (): Promise<void> => {
    await eventually(() => [...counts.values()].every((count) => count > 1));
    for (let taken = 0, openCount = 0; taken < backupCount || openCount === 0; taken++) {
      const manifest = await backups.create();
      const all = await readPartitions(backups.place, manifest, 'ledger');
      const { groups } = await backups.place.groups(manifest);
      openCount += all.flatMap(({ entry }) => entry.openTransactions).length;
      for (const id of counts.keys()) {
        const last = groups.find(({ name }) => name === id)!.offsets[0]!.offset;
        const expected = Array.from({ length: last + 1 }, (_, number) => number).filter((number) => number % 5 !== 4);
        for (const { committed } of all) {
          const numbers = committed.filter(({ key }) => textOf(key) === id).map(({ value }) => Number(textOf(value)));
          assert.deepEqual(numbers, expected, `${id} in backup ${taken}`);
        }
      }
    }
  };
  await Promise.all([writing, checking().finally(() => (isDone = true))]);
}
