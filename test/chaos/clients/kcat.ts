/**
 * Runs librdkafka through kcat: a consumer, and one idempotent producer per partition that prints delivery reports.
 *
 * Reports do not identify their record. However, an idempotent producer delivers to a partition in order, so each
 * report belongs to the oldest pending record. The reported offset is checked against what is consumed.
 */
import { kcatPath } from '../../support/clients/kcat.ts';
import type { SendOutcome } from '../history.ts';
import { ClientProcess } from './client-process.ts';
import type { Library, LibraryClient, LibraryOptions } from './library.ts';

/** kcat reads its input in chunks of this size, and skips empty lines. */
const readBytes = 1024;
const delivered = /^% Message delivered to partition \d+ \(offset (-?\d+)\)/;
const failed = /^% Delivery failed for message: (.*)/;
const fatal = /^% FATAL.*/;

/** kcat exits if the initial metadata takes longer than this. */
const waitTimeoutSeconds = '600';

const settings = {
  'socket.timeout.ms': 4000,
  'reconnect.backoff.max.ms': 1000,
  // The harness decides when to give up on a record.
  'message.timeout.ms': 0,
  'enable.idempotence': true,
} as const;

export const kcat: Library = {
  isOneAtATime: false,
  open: (place) => new KcatClient(place),
};

class KcatClient implements LibraryClient {
  readonly #options: LibraryOptions;
  readonly #producers: readonly KcatProducer[];
  #consumer: ClientProcess;

  constructor(place: LibraryOptions) {
    this.#options = place;
    this.#producers = Array.from({ length: place.partitions }, (_, partition) => new KcatProducer(place, partition));
    this.#consumer = this.#consume();
  }

  send(partition: number, value: string): Promise<SendOutcome> {
    return this.#producers[partition].send(value);
  }

  async flush(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.finish()));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#producers, this.#consumer].map((process) => process.kill()));
  }

  #consume(): ClientProcess {
    const { brokers, topic, seen, surprised } = this.#options;
    const how = ['-o', 'beginning', '-u', '-q', '-f', 'seen %p %o %s\\n', '-X', 'auto.offset.reset=error'];
    let hasSeen = false;
    return new ClientProcess({
      file: programPath(),
      args: ['-C', '-E', '-m', waitTimeoutSeconds, '-b', brokers.join(','), '-t', topic, ...how],
      line: (text) => {
        const [word, partition, offset, value] = text.split(' ');
        if (word !== 'seen') return;
        hasSeen = true;
        seen(1, Number(partition), { offset: Number(offset), value });
      },
      died: (lastWords) => {
        // kcat exits if the first broker that it contacts does not know the new topic yet.
        if (hasSeen) surprised('consumer', lastWords);
        else this.#consumer = this.#consume();
      },
    });
  }
}

class KcatProducer {
  readonly #process: ClientProcess;
  /** The callbacks of sends that have no delivery report yet, oldest first. */
  readonly #waiting: ((outcome: SendOutcome) => void)[] = [];

  constructor({ brokers, topic, surprised }: LibraryOptions, partition: number) {
    const set = Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`]);
    this.#process = new ClientProcess({
      file: programPath(),
      args: ['-P', '-E', '-vvv', '-b', brokers.join(','), '-t', topic, '-p', String(partition), ...set],
      line: (text) => {
        const offset = delivered.exec(text)?.[1];
        if (offset !== undefined) this.#settle({ kind: 'acknowledged', offset: Math.max(-1, Number(offset)) });
        const error = failed.exec(text)?.[1];
        if (error !== undefined) this.#settle({ kind: 'unknown', error });
        if (error !== undefined || fatal.test(text)) surprised('producer', `partition ${partition}: ${text}`);
      },
      died: (lastWords) => {
        surprised('producer', `partition ${partition}: ${lastWords}`);
        this.#abandon();
      },
    });
  }

  send(value: string): Promise<SendOutcome> {
    this.#process.write(value.padEnd(readBytes, '\n'));
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async finish(): Promise<void> {
    await this.#process.finish();
    this.#abandon();
  }

  async kill(): Promise<void> {
    await this.#process.kill();
    this.#abandon();
  }

  #settle(outcome: SendOutcome): void {
    this.#waiting.shift()?.(outcome);
  }

  #abandon(): void {
    while (this.#waiting.length > 0) this.#settle({ kind: 'unknown', error: 'kcat ended' });
  }
}

function programPath(): string {
  const path = kcatPath();
  if (path === null) throw new Error('kcat is not installed');
  return path;
}
