import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { readStored } from '#client/read-stored.ts';
import { entriesIn } from '../nodes/journals.ts';
import { until, waitTimeoutMs } from '../nodes/until.ts';

const steadyPauseMs = 100;

export function connectPatiently(bootstrap: string): Promise<Client> {
  return connect({ bootstrap, callTimeoutMs: waitTimeoutMs, requestTimeoutMs: waitTimeoutMs });
}

/** The committed values of a partition. */
export async function valuesOf(client: Client, topic: string, partition: number): Promise<string[]> {
  const records = await Array.fromAsync(readStored(client, { topic, partition }));
  return records.map(({ value }) => Buffer.from(value!).toString());
}

export type SteadyWrites = ReturnType<NumberedTopic['writeSteadily']>;

/** A topic that is written in rounds, each with one record for every partition, so that its contents are known. */
export class NumberedTopic {
  readonly name: string;
  readonly partitions: readonly number[];
  /** How many rounds were acknowledged with acks=all. */
  roundCount = 0;

  constructor(name: string, partitionCount: number) {
    this.name = name;
    this.partitions = [...Array(partitionCount).keys()];
  }

  valueAt(partition: number, round: number): string {
    return `<${this.name}-${partition} ${round}>`;
  }

  /** Writes rounds until `isDone`, which is first asked after one round. */
  async writeUntil(bootstrap: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    await using client = await connectPatiently(bootstrap);
    await using producer = client.producer();
    await until(async () => {
      const send = (partition: number) =>
        producer.send({ topic: this.name, partition, value: this.valueAt(partition, this.roundCount) });
      await Promise.all(this.partitions.map(send));
      this.roundCount += 1;
      return isDone();
    }, `${this.name} is written until ${isDone}`);
  }

  write(bootstrap: string, roundCount: number): Promise<void> {
    const end = this.roundCount + roundCount;
    return this.writeUntil(bootstrap, () => this.roundCount >= end);
  }

  /**
   * Writes a record to each partition in turn, in the background. Its rounds are not counted, because a send may fail.
   */
  writeSteadily(client: Client) {
    const producer = client.producer();
    const [acknowledged, failures]: [string[], unknown[]] = [[], []];
    let isStopping = false;
    const writing = (async () => {
      for (let number = 0; !isStopping; number++, await sleep(steadyPauseMs)) {
        const partition = number % this.partitions.length;
        const value = this.valueAt(partition, Math.floor(number / this.partitions.length));
        await producer.send({ topic: this.name, partition, value }).then(
          () => acknowledged.push(value),
          (error: unknown) => failures.push(error),
        );
      }
    })();
    return {
      acknowledged,
      failures,
      async untilMoreAcknowledged(count: number): Promise<void> {
        const wanted = acknowledged.length + count;
        await until(() => acknowledged.length >= wanted, 'records are acknowledged');
      },
      async stop(): Promise<void> {
        isStopping = true;
        await writing;
        await producer.close();
      },
    };
  }

  /** Writes until the journals of these directories have the last round, with `replicaCount` entries for each record. */
  writeUntilJournaled(bootstrap: string, directories: readonly string[], replicaCount = 1): Promise<void> {
    return this.writeUntil(bootstrap, () => {
      const journaled = Buffer.concat(
        directories.flatMap((each) => entriesIn(each)).map(({ bytes }) => bytes),
      ).toString('latin1');
      const countOf = (partition: number) => journaled.split(this.valueAt(partition, this.roundCount - 1)).length - 1;
      return this.partitions.every((partition) => countOf(partition) === replicaCount);
    });
  }

  /** Asserts that every partition has exactly the acknowledged records. */
  async assertComplete(bootstrap: string): Promise<void> {
    assert.ok(this.roundCount > 0);
    await using client = await connectPatiently(bootstrap);
    for (const partition of this.partitions) {
      const expected = Array.from({ length: this.roundCount }, (_, round) => this.valueAt(partition, round));
      assert.deepEqual(await valuesOf(client, this.name, partition), expected);
    }
  }
}
