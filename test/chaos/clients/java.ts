/** Runs Apache Kafka's Java clients in one JVM. See test/support/java/ChaosClient.java. */
import { join } from 'node:path';
import { apacheKafkaClasspath, javaFlags } from '../../support/apache/apache-kafka.ts';
import { javaProgram } from '../../support/apache/java-program.ts';
import type { SendOutcome } from '../history.ts';
import { ClientProcess } from './client-process.ts';
import type { Library, LibraryClient, LibraryOptions } from './library.ts';

const source = join(import.meta.dirname, '../../support/apache/java/ChaosClient.java');
const heapMb = 128;

export const java: Library = {
  isOneAtATime: false,
  open: (place) => new JavaClient(place),
};

class JavaClient implements LibraryClient {
  readonly #options: LibraryOptions;
  readonly #process: ClientProcess;
  /** The callbacks of pending sends, keyed by value. */
  readonly #waiting = new Map<string, (outcome: SendOutcome) => void>();
  #whenFlushed: () => void = () => {};

  constructor(place: LibraryOptions) {
    this.#options = place;
    const classpath = apacheKafkaClasspath();
    if (classpath === null) throw new Error('Apache Kafka is not at hand');
    this.#process = new ClientProcess({
      file: 'java',
      args: [...javaFlags(heapMb), ...javaProgram(source, classpath), place.brokers.join(','), place.topic],
      line: (text) => this.#onLine(text.split(' ')),
      died: (lastWords) => {
        place.surprised('producer', lastWords);
        this.#abandon();
      },
    });
  }

  send(partition: number, value: string): Promise<SendOutcome> {
    this.#process.write(`${partition} ${value}\n`);
    return new Promise((resolve) => this.#waiting.set(value, resolve));
  }

  flush(): Promise<void> {
    this.#process.write('flush\n');
    return new Promise((resolve) => {
      this.#whenFlushed = resolve;
    });
  }

  async close(): Promise<void> {
    await this.#process.kill();
    this.#abandon();
  }

  #onLine([word, ...rest]: readonly string[]): void {
    if (word === 'acknowledged') this.#settle(rest[0], { kind: 'acknowledged', offset: Number(rest[1]) });
    else if (word === 'unknown') this.#settle(rest[0], { kind: 'unknown', error: rest.slice(1).join(' ') });
    else if (word === 'seen') {
      const [session, partition, offset, value] = rest;
      this.#options.seen(Number(session), Number(partition), { offset: Number(offset), value });
    } else if (word === 'surprise') {
      this.#options.surprised(rest[0] === 'producer' ? 'producer' : 'consumer', rest.slice(1).join(' '));
    } else if (word === 'flushed') this.#whenFlushed();
  }

  #settle(value: string, outcome: SendOutcome): void {
    this.#waiting.get(value)?.(outcome);
    this.#waiting.delete(value);
  }

  #abandon(): void {
    for (const value of [...this.#waiting.keys()]) this.#settle(value, { kind: 'unknown', error: 'Java ended' });
    this.#whenFlushed();
  }
}
