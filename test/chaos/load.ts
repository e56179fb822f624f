/** Runs producers and consumers on one topic of any cluster, and checks their history at the end. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterClient } from '../support/clients/cluster-client.ts';
import { checkHistory } from './checkers/all.ts';
import { type LibraryName, libraries } from './clients/all.ts';
import { LibraryLoad } from './clients/library-load.ts';
import { ChaosConsumer } from './consumer.ts';
import type { Finding, ReplicaLog, SeenRecord } from './history.ts';
import { ChaosProducer } from './producer.ts';
import { Recorder } from './recorder.ts';
import { TimeLimit } from './time-limit.ts';

export interface LoadOptions {
  /** Client ports, by node id. */
  readonly ports: ReadonlyMap<number, number>;
  readonly topic: string;
  readonly partitions: number;
  /** The producers' acks, `all` by default. */
  readonly acks?: number;
  readonly intervalMs?: number;
  /** Client libraries to run in addition to the harness's own clients. */
  readonly libraries?: readonly LibraryName[];
  /** Receives findings while the clients are running. */
  readonly say?: ((line: string) => void) | undefined;
}

const producersPerPartition = 2;
const defaultIntervalMs = 10;
/** How long pending sends are retried after the producers are asked to stop. */
const settleTimeoutMs = 60_000;

export class Load {
  readonly recorder: Recorder;
  readonly #options: LoadOptions;
  readonly #producers: readonly ChaosProducer[];
  #libraries: readonly LibraryLoad[] = [];
  #producing: Promise<void>[] = [];
  #consuming: Promise<void>[] = [];

  constructor(options: LoadOptions) {
    const { topic, partitions, intervalMs = defaultIntervalMs, acks = -1 } = options;
    this.#options = options;
    this.recorder = new Recorder(options.say);
    this.#producers = Array.from({ length: partitions * producersPerPartition }, (_, id) => {
      const client = new ClusterClient(options.ports);
      return new ChaosProducer(id, topic, id % partitions, client, this.recorder, intervalMs, acks);
    });
  }

  begin(): void {
    this.#libraries = this.#openLibraries();
    this.#producing = [
      ...this.#producers.map((producer) => producer.run()),
      ...this.#libraries.map((each) => each.produce()),
    ];
    this.#consuming = ['one', 'two'].map((name, index) => this.#consumer(name).run(500 + 500 * index));
  }

  /** Waits until every producer and every library's consumer has made progress. Returns those that did not in time. */
  async progressed(timeoutMs: number, meanwhile: () => void = () => {}): Promise<readonly string[]> {
    const limit = new TimeLimit(timeoutMs);
    const before = this.#progress();
    const stuck = () => [...this.#progress()].filter(([who, count]) => count <= (before.get(who) ?? 0) + 1);
    while (stuck().length > 0 && !limit.isOver) {
      meanwhile();
      await sleep(20);
    }
    return stuck().map(([who]) => who);
  }

  /** Stops the producers once their pending sends have an outcome, and then stops the consumers. */
  async end(): Promise<void> {
    this.recorder.isStopping = true;
    const late = setTimeout(() => this.abandon(), settleTimeoutMs);
    await Promise.all(this.#producing);
    clearTimeout(late);
    this.recorder.isOver = true;
    await Promise.all([...this.#consuming, ...this.#libraries.map((library) => library.close())]);
  }

  /** Stops without waiting for pending sends. Also used to clean up after a failed test. */
  abandon(): void {
    this.recorder.isStopping = true;
    this.recorder.isOver = true;
    for (const library of this.#libraries) void library.close();
  }

  /** Record counts by library. */
  get byLibrary(): Readonly<Record<string, { readonly acknowledged: number; readonly seen: number }>> {
    const sum = (counts: readonly number[]) => counts.reduce((total, count) => total + count, 0);
    return Object.fromEntries(
      this.#libraries.map(({ name, acknowledged, seen }) => [
        name,
        { acknowledged: sum(acknowledged), seen: sum(seen) },
      ]),
    );
  }

  /** Reads every partition in full after the load has ended. */
  async readAll(timeoutMs: number): Promise<ReadonlyMap<number, readonly SeenRecord[]>> {
    const read = new Map<number, readonly SeenRecord[]>();
    const reader = this.#consumer('the last');
    for (let partition = 0; partition < this.#options.partitions; partition++) {
      read.set(partition, await reader.readAll(partition, timeoutMs));
    }
    return read;
  }

  /** Checks the recorded history and returns all violations. */
  findings(finalReads: ReadonlyMap<number, readonly SeenRecord[]>, replicas: readonly ReplicaLog[]): Finding[] {
    const { sends, polls, findings } = this.recorder;
    return [...findings, ...checkHistory({ sends, polls, finalReads, replicas })];
  }

  /** Returns a progress counter for each client. */
  #progress(): Map<string, number> {
    const own = this.#producers.map(({ id, acknowledged }) => [`producer ${id}`, acknowledged] as const);
    const theirs = this.#libraries.flatMap(({ name, acknowledged, seen }) => [
      ...acknowledged.map((count, partition) => [`${name}'s producer to ${partition}`, count] as const),
      ...seen.map((count, partition) => [`${name}'s consumer of ${partition}`, count] as const),
    ]);
    return new Map([...own, ...theirs]);
  }

  #openLibraries(): LibraryLoad[] {
    const { libraries: names = [], ports, topic, partitions, intervalMs = defaultIntervalMs } = this.#options;
    const brokers = [...ports.values()].map((port) => `127.0.0.1:${port}`);
    return names.map((name, index) => {
      const firstProducer = this.#producers.length + index * partitions;
      const options = { name, library: libraries[name], brokers, topic, partitions, firstProducer, intervalMs };
      return new LibraryLoad(options, this.recorder);
    });
  }

  #consumer(name: string): ChaosConsumer {
    const { topic, partitions, ports } = this.#options;
    return new ChaosConsumer(name, topic, partitions, new ClusterClient(ports), this.recorder);
  }
}
