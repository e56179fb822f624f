/**
 * `millrace/queue`: a member of a share group, for Millrace and for Apache Kafka from 4.2 on.
 *
 *     await using queue = await openQueue({ brokers: 'localhost:9092', group: 'workers', topics: ['jobs'] });
 *     for await (const job of queue) job.accept();
 */
import './node-version.ts';
import { clientSettings } from '../cli/kit/connect.ts';
import { connect } from '../client/client.ts';
import { checkNames } from './check-options.ts';
import type { Queue, QueueOptions } from './queue-types.ts';

export type { Queue, QueueOptions, QueueRecord } from './queue-types.ts';

const ofQueue: Record<keyof QueueOptions, true> = {
  brokers: true,
  group: true,
  topics: true,
  maxRecords: true,
  properties: true,
  onLost: true,
};

/** Connects; the first read joins the group. Rejects if no broker responds. */
export async function openQueue(options: QueueOptions): Promise<Queue> {
  checkNames(options, ofQueue, 'openQueue');
  const { brokers, group, topics, maxRecords = 1, properties = {}, onLost } = options;
  if (typeof brokers !== 'string' || typeof group !== 'string' || !Array.isArray(topics)) {
    throw new TypeError('openQueue needs brokers and group as texts, and topics as a list');
  }
  const client = await connect({ ...clientSettings(new Map(Object.entries(properties))), bootstrap: brokers });
  try {
    const consumer = client.shareConsumer({ group, topics, maxRecords, acquireMode: 'record_limit', onLost });
    const close = () => consumer.close().finally(() => client.close());
    return {
      read: (poll) => consumer.read(poll),
      commit: () => consumer.commit(),
      close,
      [Symbol.asyncIterator]: () => consumer[Symbol.asyncIterator](),
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await client.close();
    throw error;
  }
}
