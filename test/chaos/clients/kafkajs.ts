/**
 * Runs a kafkajs idempotent producer and a single-member consumer group.
 *
 * The producer is only idempotent with one batch in flight. It treats a failed batch as never sent, so a concurrent
 * batch gets the same sequence number and is mistaken for a duplicate.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import type { SendOutcome } from '../history.ts';
import type { Library, LibraryClient, LibraryOptions } from './library.ts';

const requestTimeoutMs = 4000;
const retryMs = 200;

export const kafkaJs: Library = {
  isOneAtATime: true,
  open: (place) => new KafkaJsClient(place),
};

class KafkaJsClient implements LibraryClient {
  readonly #options: LibraryOptions;
  readonly #producer: kafkajs.Producer;
  readonly #consumer: kafkajs.Consumer;
  readonly #connected: Promise<void>;
  #consuming: Promise<void>;
  #isClosed = false;
  readonly #closed = Promise.withResolvers<SendOutcome>();

  constructor(place: LibraryOptions) {
    this.#options = place;
    const kafka = new kafkajs.Kafka({
      brokers: [...place.brokers],
      clientId: 'chaos',
      requestTimeout: requestTimeoutMs,
      connectionTimeout: requestTimeoutMs,
      retry: { maxRetryTime: 1000, retries: Number.MAX_SAFE_INTEGER },
      logLevel: kafkajs.logLevel.NOTHING,
    });
    this.#producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    // When a broker comes or goes, kafkajs waits for its fetches before it restarts them. If it is closed meanwhile, it
    // loops on promises for ever, which freezes the whole test. A short wait makes that moment brief.
    this.#consumer = kafka.consumer({ groupId: 'chaos-kafkajs', maxWaitTimeInMs: 100 });
    this.#connected = this.#withRetries(() => this.#producer.connect());
    this.#consuming = this.#consume();
  }

  async send(partition: number, value: string): Promise<SendOutcome> {
    return Promise.race([this.#send(partition, value), this.#closed.promise]);
  }

  async flush(): Promise<void> {}

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#closed.resolve({ kind: 'unknown', error: 'the producer was closed' });
    await this.#consuming;
    await Promise.all([this.#producer.disconnect(), this.#consumer.disconnect()]);
  }

  /** kafkajs does not retry its startup steps. */
  async #withRetries(run: () => Promise<void>): Promise<void> {
    while (!this.#isClosed) {
      try {
        return await run();
      } catch (error) {
        if (!(error instanceof kafkajs.KafkaJSError)) throw error;
        await sleep(retryMs);
      }
    }
  }

  async #send(partition: number, value: string): Promise<SendOutcome> {
    const { topic, surprised } = this.#options;
    try {
      await this.#connected;
      const [{ baseOffset }] = await this.#producer.send({ topic, acks: -1, messages: [{ partition, value }] });
      return { kind: 'acknowledged', offset: Number(baseOffset ?? -1) };
    } catch (error) {
      const what = (error as Error).message;
      surprised('producer', `${value}: ${what}`);
      return { kind: 'unknown', error: what };
    }
  }

  async #consume(): Promise<void> {
    const { topic, seen, surprised } = this.#options;
    const consumer = this.#consumer;
    // kafkajs delivers at least once, and records fetched before a rejoin can arrive after it with no sign of the
    // rewind. Every rewind therefore starts a new session here, and only skipped records count as errors.
    const sessions = new Map<number, { number: number; next: number }>();
    const config: kafkajs.ConsumerRunConfig = {
      eachMessage: async ({ partition, message }) => {
        const offset = Number(message.offset);
        const before = sessions.get(partition) ?? { number: 1, next: 0 };
        const number = offset < before.next ? before.number + 1 : before.number;
        sessions.set(partition, { number, next: offset + 1 });
        seen(number, partition, { offset, value: String(message.value) });
      },
    };
    consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
      if (restart) return;
      // kafkajs gives up if FindCoordinator fails once on each broker, even by a timeout, so an application restarts it.
      if (error.name !== 'KafkaJSGroupCoordinatorNotFound') surprised('consumer', error.message);
      else this.#consuming = sleep(retryMs).then(() => this.#withRetries(() => consumer.run(config)));
    });
    await this.#withRetries(() => consumer.connect());
    await this.#withRetries(() => consumer.subscribe({ topic, fromBeginning: true }));
    await consumer.run(config);
  }
}
