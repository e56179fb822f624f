import kafkajs from 'kafkajs';
import { until } from '../../support/nodes/until.ts';

export async function kafkajsSession(bootstrap: string): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers: [bootstrap], logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (const topic of ['t0', 'orders'])
    await producer.send({ topic, messages: [{ key: 'k', value: 'v', headers: { h: 'x' } }] });
  await producer.disconnect();
  const admin = kafka.admin();
  await admin.connect();
  await changeTopics(admin);
  await readInGroup(kafka, admin);
  await admin.disconnect();
}

async function changeTopics(admin: kafkajs.Admin): Promise<void> {
  await admin.createTopics({
    topics: [{ topic: 'made', numPartitions: 2, configEntries: [{ name: 'cleanup.policy', value: 'compact' }] }],
  });
  await admin.createPartitions({ topicPartitions: [{ topic: 'made', count: 3 }] });
  await admin.describeConfigs({
    includeSynonyms: true,
    resources: [
      { type: 2, name: 'made' },
      { type: 4, name: '1' },
    ],
  });
  await admin.alterConfigs({
    validateOnly: false,
    resources: [{ type: 2, name: 'made', configEntries: [{ name: 'retention.ms', value: '5000' }] }],
  });
  await admin.fetchTopicOffsetsByTimestamp('t0', 5);
  await admin.deleteTopicRecords({ topic: 't0', partitions: [{ partition: 0, offset: '1' }] });
  await admin.deleteTopics({ topics: ['made'] });
}

/** Uses two members, so that the group rebalances when the second one joins and when it leaves. */
async function readInGroup(kafka: kafkajs.Kafka, admin: kafkajs.Admin): Promise<void> {
  const groupId = 'g0';
  // kafkajs supports neither snappy nor lz4.
  const topic = 'orders';
  const join = async (): Promise<{ consumer: kafkajs.Consumer; joined: () => number }> => {
    const consumer = kafka.consumer({ groupId, heartbeatInterval: 100 });
    let joined = 0;
    consumer.on(consumer.events.GROUP_JOIN, () => {
      joined += 1;
    });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await until(() => joined > 0, 'a member joins');
    return { consumer, joined: () => joined };
  };
  const first = await join();
  const second = await join();
  await until(() => first.joined() > 1, 'the first member joins again');
  await first.consumer.commitOffsets([{ topic, partition: 0, offset: '3', metadata: 'by hand' }]);
  await admin.describeGroups([groupId]);
  await admin.listGroups();
  await second.consumer.disconnect();
  await first.consumer.disconnect();
  await admin.fetchOffsets({ groupId, topics: [topic] });
  await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '1' }] });
  await admin.deleteGroups([groupId]);
}
