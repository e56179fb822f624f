/** What each application does throughout the test, and what the cluster promises it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { TransactionWriter } from '#client/transaction-writer.ts';
import { isRetriable } from '#client/with-retries.ts';
import type { compressionCodec } from '#engine/base/codec.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { UnrecoverableError } from '#features/embed/queue.ts';
import { until } from '../../../support/nodes/until.ts';
import type { AppFolder } from '../loopback-cluster.ts';

export interface Workload {
  readonly name: string;
  /** Those of `app add`. */
  readonly flags: string;
  /** Runs until the signal, and then continues from there with the next call. */
  run(folder: AppFolder, signal: AbortSignal): Promise<void>;
  /** Compares everything so far with the cluster. A producer must first make further progress. */
  verify(admin: Client): Promise<void>;
}

type CodecName = keyof typeof compressionCodec;

export const partitions = [0, 1, 2];
export const maxLedgerBatchBytes = 4096;
const pauseMs = { usual: 2500, busy: 200 };
let busyCount = 0;

async function pause(signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + pauseMs.usual;
  do await sleep(pauseMs.busy);
  while (busyCount === 0 && !signal.aborted && performance.now() < endMs);
}

/** Speeds the applications up during `work`. Otherwise they are slow, because their requests cost the most CPU time. */
export async function whileBusy(work: () => Promise<unknown>): Promise<void> {
  busyCount++;
  await work().finally(() => busyCount--);
}

/** Long enough to be compressed. */
const padded = (number: number): Buffer => Buffer.from(String(number).padEnd(300));
const numberIn = (value: Uint8Array | null): number => Number(Buffer.from(value!).toString());
export const numbersBelow = (count: number): number[] => Array.from({ length: count }, (_, number) => number);

/** The committed numbers of each partition, at least up to its present end. */
export async function storedNumbers(client: Client, topic: string): Promise<number[][]> {
  const all = (await client.admin.topic(topic)).partitions.map(({ partition }) => ({
    topic,
    partition,
    at: 'latest' as const,
  }));
  const ends = await client.admin.offsets(all);
  await using reader = client.reader({
    topics: [topic],
    from: 'earliest',
    isolation: 'read_committed',
    fetchWaitMs: 50,
  });
  const numbers = all.map((): number[] => []);
  await until(async () => {
    for (const { partition, value } of await reader.read({ maxWaitMs: 100, maxRecords: 100_000 }))
      numbers[partition]!.push(numberIn(value));
    return ends.every((end) =>
      reader.positions.some(({ partition, offset }) => partition === end.partition && offset >= end.offset),
    );
  }, `${topic} is read to its end`);
  return numbers;
}

async function advances(what: string, count: () => number): Promise<number> {
  const before = count();
  await whileBusy(() => until(() => count() > before, what));
  return count();
}

/** Each partition has every acknowledged number once and in order, and no send fails. */
export class IdempotentProducer implements Workload {
  readonly name = 'shop';
  readonly flags = '--produce orders --produce sensors';
  acknowledgedCount = 0;
  private readonly compression: CodecName;

  constructor(compression: CodecName) {
    this.compression = compression;
  }

  async run(folder: AppFolder, signal: AbortSignal): Promise<void> {
    await using client = await folder.connect();
    await using producer = client.producer({ isIdempotent: true, compression: this.compression });
    for (; !signal.aborted; await pause(signal)) {
      const value = padded(this.acknowledgedCount);
      await Promise.all(partitions.map((partition) => producer.send({ topic: 'orders', partition, value })));
      this.acknowledgedCount++;
    }
  }

  async verify(admin: Client): Promise<void> {
    const count = await advances('orders are acknowledged', () => this.acknowledgedCount);
    for (const stored of await storedNumbers(admin, 'orders'))
      assert.deepEqual(stored, numbersBelow(Math.max(count, stored.length)));
  }
}

/** A transaction is in all partitions once, or in none, as its producer was told. */
export class TransactionalProducer implements Workload {
  readonly name = 'bank';
  readonly flags = '--produce ledger --transactional-id bank';
  private readonly outcomes: ('committed' | 'aborted' | 'unknown')[] = [];
  private readonly compression: CodecName;

  constructor(compression: CodecName) {
    this.compression = compression;
  }

  async run(folder: AppFolder, signal: AbortSignal): Promise<void> {
    await using client = await folder.connect();
    const writer = new TransactionWriter(client, 'bank', this.compression);
    for (await writer.begin(); !signal.aborted; await pause(signal)) {
      const number = this.outcomes.length;
      // The broker rejects the last batch of every third transaction, which is then aborted.
      const isDoomed = number % 3 === 0;
      const records = partitions.map((partition) => {
        const value =
          isDoomed && partition === partitions.at(-1) ? randomBytes(2 * maxLedgerBatchBytes) : padded(number);
        return { topic: 'ledger', partition, key: null, value, headers: [] };
      });
      try {
        this.outcomes.push((await writer.tryCommit(records)) === null ? 'committed' : 'aborted');
      } catch (error) {
        if (!isRetriable(error)) throw error;
        await writer.begin();
        this.outcomes.push(isDoomed ? 'aborted' : 'unknown');
      }
    }
  }

  async verify(admin: Client): Promise<void> {
    const { outcomes } = this;
    const count = await advances('a transaction is committed', () => outcomes.lastIndexOf('committed') + 1);
    const stored = (await storedNumbers(admin, 'ledger')).map((numbers) => numbers.filter((number) => number < count));
    for (const number of numbersBelow(count))
      if (outcomes[number] === 'unknown') outcomes[number] = stored[0]!.includes(number) ? 'committed' : 'aborted';
    assert.ok(outcomes.includes('aborted'));
    const committed = numbersBelow(count).filter((number) => outcomes[number] === 'committed');
    assert.deepEqual(
      stored,
      partitions.map(() => committed),
    );
  }
}

const rebalanceErrors: readonly number[] = [
  errorCode.ILLEGAL_GENERATION,
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.REBALANCE_IN_PROGRESS,
];

/** The group skips no order, and gets none again once its offset is committed. */
export class GroupConsumer implements Workload {
  readonly name = 'billing';
  readonly flags = '--consume orders --group billing';
  private readonly seen = partitions.map(() => 0);
  private readonly committed = partitions.map(() => 0);

  async run(folder: AppFolder, signal: AbortSignal): Promise<void> {
    const { seen, committed } = this;
    await using client = await folder.connect();
    await using reader = client.reader({
      topics: ['orders'],
      group: 'billing',
      from: 'earliest',
      outOfRange: null,
      autoCommitMs: null,
    });
    for (; !signal.aborted; await pause(signal)) {
      for (const { partition, offset, value } of await reader.read()) {
        assert.equal(numberIn(value), offset);
        assert.ok(offset >= committed[partition]!, `offset ${offset} of orders-${partition} is repeated`);
        assert.ok(offset <= seen[partition]!, `offset ${seen[partition]} of orders-${partition} is skipped`);
        seen[partition] = Math.max(seen[partition]!, offset + 1);
      }
      const { positions } = reader;
      try {
        await reader.commit(positions);
        for (const { partition, offset } of positions) committed[partition] = Math.max(committed[partition]!, offset);
      } catch (error) {
        if (!(error instanceof KafkaError && rebalanceErrors.includes(error.code))) throw error;
      }
    }
  }

  async verify(admin: Client): Promise<void> {
    const ends = await admin.admin.offsets(
      partitions.map((partition) => ({ topic: 'orders', partition, at: 'latest' })),
    );
    await until(
      () => ends.every(({ partition, offset }) => this.committed[partition]! >= offset),
      'the group reaches the present end',
    );
  }
}

const isHopeless = (job: number): boolean => job % 5 === 0;

/** Every job is stored once, and ends as done or, if it is hopeless, as a dead letter. It may run more than once. */
export class QueueApplication implements Workload {
  readonly name = 'mailer';
  readonly flags = '--enqueue mails --queue mails --group mailers';
  private addedCount = 0;
  private readonly done = new Set<number>();

  async run(folder: AppFolder, signal: AbortSignal): Promise<void> {
    await using queue = await folder.queue<number>('mails', 'mailers');
    const add = async (): Promise<void> => {
      await queue.add(this.addedCount);
      this.addedCount++;
    };
    // This job waits for the worker.
    await add();
    const worker = queue.work(
      ({ data: job, deliveryCount }) => {
        if (isHopeless(job)) throw new UnrecoverableError('no such address');
        if (job % 5 === 1 && deliveryCount === 1) throw new Error('the mailbox is full');
        this.done.add(job);
      },
      { concurrency: 4, onFailed() {}, onLost() {} },
    );
    for (; !signal.aborted; await pause(signal)) await Promise.race([add(), worker.closed]);
  }

  async verify(admin: Client): Promise<void> {
    const jobs = numbersBelow(await advances('a job is added', () => this.addedCount));
    const stored = (await storedNumbers(admin, 'mails')).flat().filter((job) => job < jobs.length);
    assert.deepEqual(
      stored.sort((a, b) => a - b),
      jobs,
    );
    let open = jobs;
    await until(async () => {
      const dead = (await storedNumbers(admin, 'dlq.mailers')).flat();
      assert.deepEqual(
        dead.filter((job) => !isHopeless(job)),
        [],
      );
      open = open.filter((job) => !this.done.has(job) && !dead.includes(job));
      return open.length === 0 || sleep(1000, false);
    }, 'all jobs end').catch((cause) => assert.fail(new Error(`the jobs ${open} have not ended`, { cause })));
  }
}
