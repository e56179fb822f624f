/** Runs one client library against all partitions of a topic. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Recorder } from '../recorder.ts';
import type { Library, LibraryClient, LibraryOptions } from './library.ts';

export interface LibraryLoadOptions extends Pick<LibraryOptions, 'brokers' | 'topic' | 'partitions'> {
  readonly name: string;
  readonly library: Library;
  /** The history has one producer per partition, numbered from this value. */
  readonly firstProducer: number;
  readonly intervalMs: number;
}

export class LibraryLoad {
  /** Record counts by partition. */
  readonly acknowledged: number[];
  readonly seen: number[];
  readonly name: string;
  readonly #options: LibraryLoadOptions;
  readonly #recorder: Recorder;
  readonly #client: LibraryClient;

  constructor(options: LibraryLoadOptions, recorder: Recorder) {
    const { name, library, brokers, topic, partitions } = options;
    this.name = name;
    this.#options = options;
    this.#recorder = recorder;
    this.acknowledged = Array.from({ length: partitions }, () => 0);
    this.seen = [...this.acknowledged];
    this.#client = library.open({
      brokers,
      topic,
      partitions,
      seen: (session, partition, record) => {
        this.seen[partition] += 1;
        recorder.polls.push({ consumer: name, session, partition, atMs: recorder.nowMs(), records: [record] });
      },
      surprised: (by, what) => recorder.find(`${by}-surprise`, `${name}: ${what}`),
    });
  }

  /** Produces until the recorder stops the producers, then waits for the outcome of every send. */
  async produce(): Promise<void> {
    await Promise.all(this.acknowledged.map((_, partition) => this.#produceTo(partition)));
    await this.#client.flush();
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  /** Sends at a fixed rate, like an application. The library buffers whatever the cluster cannot accept yet. */
  async #produceTo(partition: number): Promise<void> {
    const { library, intervalMs } = this.#options;
    for (let next = 0; !this.#recorder.isStopping; next++) {
      const sent = this.#send(partition, `${partition}:${this.name}:${next}`);
      if (library.isOneAtATime) await sent;
      await sleep(intervalMs);
    }
  }

  async #send(partition: number, value: string): Promise<void> {
    const settle = this.#recorder.begin(this.#options.firstProducer + partition, partition, [value]);
    const outcome = await this.#client.send(partition, value);
    settle(outcome);
    if (outcome.kind === 'acknowledged') this.acknowledged[partition] += 1;
  }
}
