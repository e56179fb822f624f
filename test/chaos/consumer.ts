/** A consumer that reads all partitions of a topic from the beginning and keeps following them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { type ClusterClient, NoResponse } from '../support/clients/cluster-client.ts';
import { fetchMessage, recordsIn, versions } from '../support/clients/messages.ts';
import type { SeenRecord } from './history.ts';
import type { Recorder } from './recorder.ts';
import { TimeLimit } from './time-limit.ts';

const fetchTimeoutMs = 3000;
const maxWaitMs = 50;
const retryMs = 50;

const retried: ReadonlySet<number> = new Set([
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.LEADER_NOT_AVAILABLE,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
  errorCode.OFFSET_NOT_AVAILABLE,
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.REPLICA_NOT_AVAILABLE,
]);

export class ChaosConsumer {
  readonly #name: string;
  readonly #topic: string;
  readonly #partitions: number;
  readonly #client: ClusterClient;
  readonly #recorder: Recorder;
  #session = 0;

  constructor(name: string, topic: string, partitions: number, client: ClusterClient, recorder: Recorder) {
    this.#name = name;
    this.#topic = topic;
    this.#partitions = partitions;
    this.#client = client;
    this.#recorder = recorder;
  }

  /** Follows all partitions until the run is over, starting again after every `polls` polls. */
  async run(polls: number): Promise<void> {
    let positions = new Map<number, number>();
    for (let poll = 0; !this.#recorder.isOver; poll++) {
      if (poll % polls === 0) {
        this.#session += 1;
        positions = new Map();
      }
      for (let partition = 0; partition < this.#partitions; partition++) {
        const position = positions.get(partition) ?? 0;
        const read = await this.#poll(partition, position);
        if (read === null) await sleep(retryMs);
        else if (read.records.length > 0) positions.set(partition, read.records.at(-1)!.offset + 1);
      }
    }
    this.#client.close();
  }

  /** Reads a partition up to its current end. Rejects if that takes longer than `timeoutMs`. */
  async readAll(partition: number, timeoutMs: number): Promise<SeenRecord[]> {
    const limit = new TimeLimit(timeoutMs);
    const all: SeenRecord[] = [];
    this.#session += 1;
    for (;;) {
      const position = all.length === 0 ? 0 : all.at(-1)!.offset + 1;
      const read = await this.#poll(partition, position);
      if (read !== null) all.push(...read.records);
      if (read !== null && read.records.length === 0 && position >= read.highWatermark) return all;
      if (limit.isOver) throw new Error(`partition ${partition} was read to ${position} only`);
      if (read === null) await sleep(retryMs);
    }
  }

  async #poll(
    partition: number,
    position: number,
  ): Promise<{ readonly records: SeenRecord[]; readonly highWatermark: number } | null> {
    let response: FetchResponse;
    try {
      const leader = await this.#client.leaderOf(this.#topic, partition);
      if (leader === null) return null;
      const message = fetchMessage(this.#topic, new Map([[partition, position]]), { maxWaitMs });
      response = await this.#client.call(leader, apiKey.Fetch, versions.fetch, message, fetchTimeoutMs);
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      this.#client.forgetLeader(this.#topic, partition);
      return null;
    }
    const found = response.responses[0]?.partitions[0];
    if (found === undefined || found.errorCode !== 0) {
      const code = found?.errorCode ?? response.errorCode;
      this.#client.forgetLeader(this.#topic, partition);
      if (!retried.has(code)) this.#reportUnexpected(partition, position, errorName(code) ?? `error ${code}`);
      return null;
    }
    const seen = recordsIn(found.records ?? new Uint8Array(0))
      .filter(({ offset }) => offset >= position)
      .map(({ offset, value }) => ({ offset, value: value.toString() }));
    const atMs = this.#recorder.nowMs();
    this.#recorder.polls.push({ consumer: this.#name, session: this.#session, partition, atMs, records: seen });
    return { records: seen, highWatermark: Number(found.highWatermark) };
  }

  /** Records an unexpected error. That includes OFFSET_OUT_OF_RANGE, because consumed records must never disappear. */
  #reportUnexpected(partition: number, position: number, error: string): void {
    const what = `${this.#name}: ${error} at offset ${position} of partition ${partition}`;
    this.#recorder.find('consumer-surprise', what);
  }
}
