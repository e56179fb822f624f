/** Kills a node under load repeatedly. After each kill, checks all acknowledged records over the wire and on disk. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResponse } from '#engine/protocol/generated/describe-configs-response.js';
import { NodeClient } from '../clients/calls.ts';
import type { LoadProducer } from '../clients/load-producer.ts';
import { pipeliningProducer } from '../clients/loads.ts';
import { readPartition } from '../clients/read-partition.ts';
import { TopicChurn } from '../clients/topic-churn.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { type CheckedFiles, checkPartitionFiles, readPartitionFiles } from './check-partition-files.ts';
import { type Millrace, startMillrace } from './millrace.ts';
import { tempDirFor } from './temp-dir.ts';

const topic = 'load';
const partitions = 4;
const segmentBytes = 1 << 20;
const indexIntervalBytes = 4096;
/** After this many rounds, the node is stopped cleanly and its files must be complete. */
const roundsBetweenStops = 5;
/** A producer's in-flight batches multiplied by the records per batch. */
const maxUnaccounted = 5 * 3;

export interface KillRounds {
  readonly rounds: number;
  readonly seed: number;
}

export interface KillSummary {
  readonly rounds: number;
  /** Rounds in which every record was synced before it was acknowledged. */
  readonly flushedRounds: number;
  readonly acknowledgedRecords: number;
  readonly recordsInLogs: number;
  readonly segments: number;
  readonly tornTailsTruncated: number;
  readonly topicsMade: number;
  readonly topicsDeleted: number;
  readonly filesChecked: number;
}

interface Cleanup {
  after(run: () => void | Promise<void>): void;
}

export async function runKillRounds(options: KillRounds, t: Cleanup): Promise<KillSummary> {
  const home = tempDirFor(t);
  const directories = [join(home, 'a'), join(home, 'b')];
  const properties = { 'log.dirs': directories.join(','), 'log.segment.bytes': String(segmentBytes) };
  const node = await startMillrace({ properties }, t);
  const run = new Run(node, directories, new SeededRandom(options.seed), t);
  await run.prepare();
  for (let round = 0; round < options.rounds; round++) await run.round(round);
  return run.end(options.rounds);
}

class Run {
  readonly #node: Millrace;
  readonly #directories: readonly string[];
  readonly #random: SeededRandom;
  readonly #t: Cleanup;
  readonly #topicChurn = new TopicChurn();
  readonly #producers: readonly LoadProducer[];
  #configs: Readonly<Record<string, string>> = {};
  #flushedRounds = 0;
  #tornTailsTruncated = 0;
  #filesChecked = 0;

  constructor(node: Millrace, directories: readonly string[], random: SeededRandom, t: Cleanup) {
    this.#node = node;
    this.#directories = directories;
    this.#random = random;
    this.#t = t;
    this.#producers = Array.from({ length: partitions * 2 }, (_, index) =>
      pipeliningProducer(node.port, {
        ...(index % 2 === 0
          ? { name: `idempotent-${index}`, delivery: 'exactly once', inFlight: 5 }
          : { name: `plain-${index}`, delivery: 'at most once', inFlight: 8 }),
        topic,
        partitions: [index >> 1],
        recordBytes: () => [600, 600, 600],
      }),
    );
  }

  async prepare(): Promise<void> {
    const client = await NodeClient.connect(this.#node.port, this.#t);
    await client.createTopic(topic, partitions);
  }

  async round(round: number): Promise<void> {
    const node = this.#node;
    const isFlushed = round % 2 === 1;
    if (isFlushed) this.#flushedRounds++;
    this.#configs = { 'flush.messages': isFlushed ? '1' : '9223372036854775807', 'retention.ms': String(1e9 + round) };
    const client = await NodeClient.connect(node.port, this.#t);
    assert.equal(await client.configure(topic, this.#configs), 0);
    client.wire.close();
    let left = 200 + this.#random.below(2000);
    const acknowledged = (): void => {
      left -= 1;
      if (left === 0) process.kill(node.pid, 'SIGKILL');
    };
    const loads = this.#producers.map((producer) => producer.run(acknowledged));
    await Promise.all([...loads, this.#topicChurn.run(node.port)]);
    await node.kill();
    const torn = this.#lastSegment(round % partitions);
    appendFileSync(torn, tornTail(round, readFileSync(torn), this.#random));
    const tornBytes = statSync(torn).size;
    await node.restart();
    await this.#checkNode(maxUnaccounted);
    assert.ok(statSync(torn).size < tornBytes, `round ${round}: the torn tail of ${torn} is truncated`);
    this.#tornTailsTruncated++;
    if (round % roundsBetweenStops < roundsBetweenStops - 1) this.#checkFiles(false);
    else {
      // A reopened log only knows each producer's last batch, so finish all retries before stopping.
      await this.#settle();
      await this.#stopAndCheck();
    }
  }

  async #settle(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.settle()));
  }

  async end(rounds: number): Promise<KillSummary> {
    await this.#settle();
    await this.#checkNode(0);
    const checked = await this.#stopAndCheck();
    const acknowledged = this.#producers.reduce((sum, producer) => sum + producer.acknowledged.length, 0);
    const used = this.#directories.map((path) => readdirSync(path).filter((name) => name.startsWith(topic)).length);
    assert.ok(!used.includes(0), `both directories hold partitions: ${used}`);
    assert.ok(this.#topicChurn.made.size > 0 && this.#topicChurn.deleted.size > 0);
    await this.#node.stop();
    return {
      rounds,
      flushedRounds: this.#flushedRounds,
      acknowledgedRecords: acknowledged,
      recordsInLogs: checked.reduce((sum, { endOffset }) => sum + endOffset, 0),
      segments: checked.reduce((sum, { segments }) => sum + segments, 0),
      tornTailsTruncated: this.#tornTailsTruncated,
      topicsMade: this.#topicChurn.made.size,
      topicsDeleted: this.#topicChurn.deleted.size,
      filesChecked: this.#filesChecked,
    };
  }

  /** Checks records, topics and configs from a client's point of view. */
  async #checkNode(unaccounted: number): Promise<void> {
    const client = await NodeClient.connect(this.#node.port, this.#t);
    for (let partition = 0; partition < partitions; partition++) {
      // Only batches that were in flight at the kill can be written but unacknowledged.
      const strangers = await this.#checkPartition(client, partition);
      assert.ok(strangers <= unaccounted, `${strangers} records that nobody waits for`);
    }
    await this.#topicChurn.check(client.wire);
    const asked = {
      resources: [{ resourceType: 2, resourceName: topic, configurationKeys: Object.keys(this.#configs) }],
    };
    const described = (await client.wire.call(apiKey.DescribeConfigs, 4, asked)) as DescribeConfigsResponse;
    const found = described.results[0]!.configs.map(({ name, value }) => [name, value]);
    assert.deepEqual(Object.fromEntries(found), this.#configs);
    client.wire.close();
  }

  /** Returns the number of records that no producer has accounted for. */
  async #checkPartition(client: NodeClient, partition: number): Promise<number> {
    const name = `${topic}-${partition}`;
    const records = await readPartition(client.wire, topic, partition);
    const values = records.map(({ offset, value }, index) => {
      assert.equal(offset, index, `${name}: offsets are dense`);
      return value.trimEnd();
    });
    const known = new Set<string>();
    for (const producer of this.#producers) {
      if (!producer.options.partitions.includes(partition)) continue;
      for (const [index, value] of producer.acknowledged.entries()) {
        const offset = producer.offsets[index];
        assert.equal(values[offset], value, `${name} at ${offset}: acknowledged and lost`);
        known.add(value);
      }
      for (const value of producer.unknown) known.add(value);
    }
    assert.equal(new Set(values).size, values.length, `${name}: a record is there twice`);
    return values.filter((value) => !known.has(value)).length;
  }

  async #stopAndCheck(): Promise<CheckedFiles[]> {
    await this.#node.stop();
    const checked = this.#checkFiles(true);
    await this.#node.restart();
    return checked;
  }

  #checkFiles(isClosed: boolean): CheckedFiles[] {
    return Array.from({ length: partitions }, (_, partition) => {
      const path = this.#pathOf(partition);
      const files = readPartitionFiles(path);
      this.#filesChecked += files.size;
      try {
        return checkPartitionFiles(files, { isClosed, indexIntervalBytes });
      } catch (error) {
        throw new Error(`${path}, ${isClosed ? 'closed' : 'open'}: ${(error as Error).message}`, { cause: error });
      }
    });
  }

  #pathOf(partition: number): string {
    const paths = this.#directories.map((directory) => join(directory, `${topic}-${partition}`)).filter(existsSync);
    assert.equal(paths.length, 1, `${topic}-${partition} lies in one directory`);
    return paths[0]!;
  }

  #lastSegment(partition: number): string {
    const path = this.#pathOf(partition);
    const logs = readdirSync(path).filter((name) => name.endsWith('.log'));
    return join(path, logs.sort().at(-1)!);
  }
}

/** Simulates a torn write at the end of a segment: noise, zeros, half a batch, or a batch with a bad checksum. */
function tornTail(kind: number, segment: Uint8Array, random: SeededRandom): Uint8Array {
  // A new segment has no batch to copy a fragment from.
  if (kind % 4 === 0 || segment.length < 61) return Uint8Array.from({ length: 100 }, () => random.below(256));
  if (kind % 4 === 1) return new Uint8Array(4096);
  const firstBytes = 12 + new DataView(segment.buffer, segment.byteOffset).getInt32(8);
  const copy = Buffer.from(segment.subarray(0, firstBytes));
  if (kind % 4 === 2) return copy.subarray(0, copy.length >> 1);
  copy[copy.length - 1] ^= 1;
  return copy;
}
