import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { CleaningPlan } from '#engine/log/compaction/plan-cleaning.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { readEndTransactionMarker } from '#engine/log/producers/control-record.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchIsTransactional, batchLastOffset, batchProducerId } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { jobsOver, testSettings } from '../../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import { logFixture, openTestLog, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

interface WrittenRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
  readonly producerId: number;
  /** Whether the record belongs to an open or aborted transaction. */
  isVoid: boolean;
}

/**
 * Exclusive upper bounds: producers 0 to 2 are transactional, 3 is only idempotent, and 4 and 5 have no producer ID.
 */
const producers = { transactional: 3, idempotent: 4, all: 6 } as const;

/** A compacted log that is cleaned concurrently with all other operations. */
class LogScenario {
  readonly #random: SeededRandom;
  readonly #fixture = logFixture(compression);
  readonly #options: SimulatedDiskOptions;
  readonly #config;
  readonly #keys: number;
  readonly #sequences = new Map<number, number>();
  readonly trace: string[] = [];
  #disk: SimulatedDisk;
  #log!: PartitionLog;
  #written: WrittenRecord[] = [];
  #epoch = 0;
  #cleaning: Promise<void> | undefined;

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    this.#random = random;
    const slowest = 1 + random.below(4);
    const later = (turns: number, run: () => void): void =>
      void setImmediate(() => (turns === 0 ? run() : later(turns - 1, run)));
    this.#options = { defer: (_operation, run) => later(random.below(slowest), run) };
    this.#disk = new SimulatedDisk(this.#options);
    this.#keys = random.oneIn(2) ? 12 : 60;
    this.#config = {
      cleanupCompact: true,
      cleanupDelete: random.oneIn(2),
      segmentBytes: 600,
      indexIntervalBytes: 100,
      fileDeleteDelayMs: 10,
      minCleanableDirtyRatio: 0,
      deleteRetentionMs: random.oneIn(2) ? 0 : 100,
      retentionMs: -1,
      retentionBytes: random.oneIn(2) ? 6000 : -1,
    };
  }

  async run(steps: number): Promise<void> {
    await this.#open(true, { recoveryPoint: 0, logStartOffset: 0, cleanedOffset: 0, highWatermark: 0 });
    for (let step = 0; step < steps; step++) {
      this.#fixture.clock.advance(this.#random.below(60));
      const dice = this.#random.below(40);
      this.trace.push(`${dice} [${this.#log.logStartOffset}, ${this.#log.logEndOffset})`);
      if (dice < 25) await this.#append();
      else if (dice < 31) this.#cleaning ??= this.#clean();
      else if (dice < 34) await this.#delete();
      else if (dice < 35) await this.#truncate();
      else if (dice < 37) await this.#restart();
      else await this.#check();
    }
    await this.#check();
  }

  async #append(): Promise<void> {
    const [random, log] = [this.#random, this.#log];
    const producerId = random.below(producers.all);
    const isTransactional = producerId < producers.transactional;
    const [baseOffset, baseSequence] = [log.nextOffset, this.#sequences.get(producerId) ?? 0];
    const identity = { producerId: BigInt(producerId), producerEpoch: 0, baseSequence, isTransactional };
    const builder = new BatchBuilder({
      baseOffset,
      partitionLeaderEpoch: this.#epoch,
      ...(producerId < producers.idempotent ? identity : {}),
    });
    const count = 1 + random.below(3);
    for (let offset = baseOffset; offset < baseOffset + count; offset++) {
      const key = `key-${random.below(this.#keys)}`;
      const value = random.oneIn(3) ? null : `value-${offset}`;
      builder.append(this.#fixture.clock.nowMs, Buffer.from(key), value === null ? null : Buffer.from(value));
      this.#written.push({ offset, key, value, producerId, isVoid: isTransactional });
    }
    this.#sequences.set(producerId, baseSequence + count);
    const batch = builder.build(checksum);
    log.stage(batch, 0, batch.length);
    if (isTransactional && random.oneIn(3)) this.#endTransaction(producerId, random.oneIn(2) ? 'commit' : 'abort');
    await completed((done) => log.submit(done));
    if (random.oneIn(3)) log.setHighWatermark(log.logEndOffset);
  }

  #endTransaction(producerId: number, kind: 'commit' | 'abort'): void {
    const log = this.#log;
    const from = log.producers.entryOf(producerId)!.currentTxnFirstOffset;
    const producer = { producerId: BigInt(producerId), producerEpoch: 0, partitionLeaderEpoch: this.#epoch };
    const marker = testMarker(kind, 0, { baseOffset: log.nextOffset, ...producer });
    log.stage(marker, 0, marker.length);
    for (const record of this.#written) {
      if (record.producerId === producerId && record.offset >= from) record.isVoid = kind === 'abort';
    }
  }

  async #clean(): Promise<void> {
    const [random, log, disk] = [this.#random, this.#log, this.#disk];
    const { clock } = this.#fixture;
    const plan = await promised<CleaningPlan>((done) => log.cleaner.plan(clock.nowMs, done));
    const jobs = jobsOver(disk, {
      request: (asked) => ({ ...asked, segmentBytes: random.oneIn(2) ? 1 : 2000 }),
      beforeReplace: () => (random.oneIn(4) && log === this.#log ? this.#delete() : undefined),
    });
    const settings = { ...testSettings, mapBytes: random.oneIn(3) ? 24 * 12 : 1 << 16 };
    if (plan.isDue) {
      const cleaning = new Promise((resolve) => log.cleaner.clean(plan, settings, jobs, resolve));
      if (random.oneIn(3)) await this.#delete();
      await cleaning;
    }
    if (log === this.#log) this.#cleaning = undefined;
  }

  async #delete(): Promise<void> {
    const log = this.#log;
    if (this.#random.oneIn(2)) {
      log.retention.deleteRecordsBefore(Math.min(log.highWatermark, log.logStartOffset + this.#random.below(20)));
    }
    await promised<number>((done) => log.retention.apply(this.#fixture.clock.nowMs, done));
  }

  /** Truncates as a follower does: never committed records, and only for a new leader. */
  async #truncate(): Promise<void> {
    const log = this.#log;
    const offset = Math.max(log.highWatermark, log.logEndOffset - this.#random.below(40));
    await completed((done) => log.truncateTo(offset, done));
    await completed((done) => log.flush(done));
    await this.#beginEpoch();
  }

  /** Reopens the log after a clean shutdown, a kill, or a power failure after a flush, sometimes during a cleaning. */
  async #restart(): Promise<void> {
    const log = this.#log;
    const how = this.#random.below(3);
    if (how !== 1) await completed((done) => log.flush(done));
    const { recoveryPoint, logStartOffset, cleanedOffset, highWatermark } = log;
    if (how === 0) await completed((done) => log.close(done));
    this.#disk = how === 2 ? this.#disk.crash({}, this.#options) : this.#disk.copy(this.#options);
    this.#cleaning = undefined;
    const checkpoints = { recoveryPoint, logStartOffset, highWatermark };
    await this.#open(how === 0, { ...checkpoints, cleanedOffset: Math.min(cleanedOffset, recoveryPoint) });
    assert.equal(this.#log.logEndOffset, log.logEndOffset);
    await this.#beginEpoch();
  }

  async #open(cleanShutdown: boolean, checkpoints: object): Promise<void> {
    const choices = { config: this.#config, cleanShutdown, ...checkpoints };
    this.#log = await openTestLog(this.#disk, this.#fixture, choices);
  }

  /** Begins a new leader epoch, and aborts the open transactions. */
  async #beginEpoch(): Promise<void> {
    const log = this.#log;
    this.#epoch += 1;
    this.#written = this.#written.filter(({ offset }) => offset < log.logEndOffset);
    for (const [producerId, { currentTxnFirstOffset }] of log.producers.entries()) {
      if (currentTxnFirstOffset >= 0) this.#endTransaction(Number(producerId), 'abort');
    }
    await completed((done) => log.submit(done));
  }

  /** Checks that a consumer of the whole log gets the latest value of each key, and no deleted key. */
  async #check(): Promise<void> {
    const log = this.#log;
    const batches = await this.#readAll();
    if (this.#cleaning === undefined) await this.#checkCommitted();
    const { logStartOffset } = log;
    const written = new Map(this.#written.map((record) => [record.offset, record]));
    const found = new Map<string, string | null>();
    for (const { offset, key, value } of recordsIn(batches)) {
      const original = written.get(offset);
      assert.deepEqual([key, value], [original?.key, original?.value], `the record at ${offset} is what was written`);
      if (offset >= logStartOffset && !original!.isVoid) found.set(key!, value);
    }
    const newest = new Map<string, WrittenRecord>();
    for (const record of this.#written) if (!record.isVoid) newest.set(record.key, record);
    for (const [key, { offset, value }] of newest) {
      const expected = offset < logStartOffset ? null : value;
      assert.equal(found.get(key) ?? null, expected, `${key}, written last at ${offset}`);
    }
  }

  /** Checks that a read_committed consumer gets the same records by using the reported aborted transactions. */
  async #checkCommitted(): Promise<void> {
    const { logStartOffset, lastStableOffset } = this.#log;
    const coming = await promised<AbortedTransaction[]>((done) =>
      this.#log.lookup.abortedTransactions(logStartOffset, lastStableOffset, done),
    );
    coming.sort((a, b) => a.firstOffset - b.firstOffset);
    const aborting = new Set<number>();
    const written = new Map(this.#written.map((record) => [record.offset, record]));
    for (const batch of await this.#readAll()) {
      const lastOffset = batchLastOffset(batch, 0);
      if (lastOffset >= lastStableOffset) break;
      while (coming.length > 0 && coming[0]!.firstOffset <= lastOffset)
        aborting.add(Number(coming.shift()!.producerId));
      const producerId = Number(batchProducerId(batch, 0));
      if (readEndTransactionMarker(batch, 0)?.isAbort === true) aborting.delete(producerId);
      const isSkipped = batchIsTransactional(batch, 0) && aborting.has(producerId);
      for (const { offset } of recordsIn([batch])) {
        assert.equal(isSkipped, written.get(offset)!.isVoid, `whether the record at ${offset} was aborted`);
      }
    }
  }

  /** Retries if a segment is replaced between the lookup and the read. */
  async #readAll(): Promise<Uint8Array[]> {
    for (;;) {
      const batches = await batchesOf(this.#log).catch((error: Error) => error);
      if (!(batches instanceof Error)) return batches;
      assert.match(batches.message, /is gone|out of range/);
    }
  }
}

test('compaction keeps the newest record of each key under random concurrent operations', async () => {
  for (const seed of freshSeeds(15)) {
    const life = new LogScenario(seed);
    await life.run(150).catch((cause: unknown) => {
      throw new Error(`seed ${seed} after ${life.trace.slice(-12).join(', ')}`, { cause });
    });
  }
});
