/** Produces, consumes, and commits a group's offsets and transactions until the power fails, and keeps what clients saw. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { groupOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { ConsumerMember } from '../../support/clients/consumer-members.ts';
import { valuesOf } from '../../support/clients/numbered-topic.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { until } from '../../support/nodes/until.ts';

export const topic = 'orders';
const [transactionsTopic, group, memberId, transactionalId] = ['payments', 'billing', 'member', 'billing'];
const partitions = [...Array(48).keys()];
const textOf = (value: Uint8Array | null) => Buffer.from(value!).toString();

/** Returns the member's epoch. */
async function joinGroup(client: Client): Promise<number> {
  const member = await ConsumerMember.join(client, { group, memberId, topics: [topic] });
  member.stop();
  return member.epoch;
}

export class OutageLoad {
  /** The records that a producer had acknowledged or a consumer has read. */
  readonly promised = new Set<string>();
  committedOffset = 0;
  transactionCount = 0;
  private round = 0;
  private isPowerOff = false;
  private memberEpoch: number;

  private constructor(memberEpoch: number) {
    this.memberEpoch = memberEpoch;
  }

  /** The member joins only once, so its later commits also show that the group has survived. */
  static async create(client: Client, replicationFactor = 3): Promise<OutageLoad> {
    await client.admin.createTopic({ name: topic, partitions: partitions.length, replicationFactor });
    await client.admin.createTopic({ name: transactionsTopic, partitions: 1, replicationFactor });
    return new OutageLoad(await joinGroup(client));
  }

  /** The member sends no heartbeats, so it expires between two runs unless the brokers have a long session timeout. */
  async rejoin(client: Client): Promise<void> {
    this.memberEpoch = await joinGroup(client);
  }

  /** Calls `fail` once every kind of work has been done `count` times and `isDue`. It closes the client. */
  async run(client: Client, count: number, isDue: () => boolean, fail: () => Promise<void>): Promise<void> {
    const producer = client.producer();
    const reader = client.reader({ topics: [topic], from: 'latest' });
    const transactional = new RawProducer(client, transactionalId, transactionsTopic);
    const { producerId, producerEpoch } = await transactional.init();
    let sequence = 0;
    const steps = [
      async () => {
        const round = this.round++;
        const send = async (partition: number) => {
          const value = `<${partition} ${round}>`;
          await producer.send({ topic, partition, value });
          this.promised.add(value);
        };
        await Promise.all(partitions.map(send));
      },
      async () => {
        for (const { value } of await reader.read({ maxWaitMs: 100 })) this.promised.add(textOf(value));
      },
      () => this.commitOffset(client),
      async () => {
        assert.deepEqual(await transactional.add({ producerId, producerEpoch }, [0]), [0]);
        assert.equal(await transactional.write({ producerId, producerEpoch }, 0, sequence++, 11), 0);
        assert.equal((await transactional.end({ producerId, producerEpoch }, true, 4)).errorCode, 0);
        this.transactionCount += 1;
      },
    ];
    const counts = steps.map(() => 0);
    this.isPowerOff = false;
    const running = Promise.all(steps.map((step, at) => this.repeat(() => step().then(() => counts[at]++))));
    try {
      await Promise.race([running, until(() => Math.min(...counts) >= count && isDue())]);
    } finally {
      this.isPowerOff = true;
      await fail();
      await Promise.all([producer.abort(), client.close(), reader.close()]);
    }
    await running;
  }

  /** The promised records that the topic lacks. */
  async lostRecords(client: Client): Promise<string[]> {
    await using producer = client.producer();
    const stored = new Set<string>();
    const round = this.round++;
    const check = async (partition: number) => {
      // An acknowledgement shows that the high watermark has passed all older records.
      await producer.send({ topic, partition, value: `<${partition} ${round}>` });
      const values = await valuesOf(client, topic, partition);
      const rounds = values.map((value) => Number(/ (\d+)>/.exec(value)![1]));
      assert.ok(
        rounds.every((each, at) => at === 0 || each > rounds[at - 1]),
        `in order, and each once: ${values}`,
      );
      for (const value of values) stored.add(value);
    };
    await Promise.all(partitions.map(check));
    const lost = [...this.promised.difference(stored)];
    for (const value of stored) this.promised.add(value);
    return lost;
  }

  /** The commits that the power failure interrupted may have been durable without a response. */
  async assertCommitsSurvived(client: Client): Promise<void> {
    const [{ offset }] = await groupOffsets(client, group);
    assert.ok([0, 1].includes(offset - this.committedOffset), `${offset} follows ${this.committedOffset}`);
    this.committedOffset = offset;
    // This ends the transaction that was in progress.
    assert.equal((await new RawProducer(client, transactionalId, transactionsTopic).init()).errorCode, 0);
    await using producer = client.producer();
    const end = `end ${this.round}`;
    await producer.send({ topic: transactionsTopic, partition: 0, value: end });
    const values = await valuesOf(client, transactionsTopic, 0);
    assert.equal(values.at(-1), end, 'no transaction hangs');
    const count = values.filter((value) => !value.startsWith('end')).length;
    assert.ok([0, 1].includes(count - this.transactionCount), `${count} of ${this.transactionCount} transactions`);
    this.transactionCount = count;
  }

  private async commitOffset(client: Client): Promise<void> {
    const offset = this.committedOffset + 1;
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: BigInt(offset) }] }];
    const request = { groupId: group, memberId, generationIdOrMemberEpoch: this.memberEpoch, topics };
    const options = { coordinatorOf: { group }, newestVersion: 9, isRepeatable: true };
    const response = await client.call(apiKey.OffsetCommit, request, options);
    assert.equal(response.topics[0].partitions[0].errorCode, 0);
    this.committedOffset = offset;
  }

  /** Only the requests that the power failure interrupts may fail. */
  private async repeat(step: () => Promise<unknown>): Promise<void> {
    try {
      while (!this.isPowerOff) await step();
    } catch (error) {
      if (!this.isPowerOff) throw error;
    }
  }
}
