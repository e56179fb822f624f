/** Power failures while writes and flushes of a log are in flight together, in any order that a disk may choose. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import { batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { logFixture, openTestLog, readFrom, testBatch, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

class Run {
  readonly random: SeededRandom;
  readonly batches: Uint8Array[] = [];
  readonly config: { segmentBytes: number; indexIntervalBytes: number; flushMessages: number };
  private readonly waiting: (() => void)[] = [];
  private isHolding = false;
  private readonly disk = new SimulatedDisk({
    defer: (_operation, run) => (this.isHolding ? void this.waiting.push(run) : run()),
  });
  private readonly open = new Set<number>();
  private readonly sequences = [0, 0, 0];
  /** The value in the checkpoint file. */
  private recoveryPoint = 0;
  private log!: PartitionLog;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    const flushMessages = this.random.oneIn(3) ? 1 + this.random.below(5) : Number.POSITIVE_INFINITY;
    const segmentBytes = 400 + this.random.below(1500);
    this.config = { segmentBytes, indexIntervalBytes: this.random.below(400), flushMessages };
  }

  async begin(): Promise<void> {
    this.log = await openTestLog(this.disk, logFixture(), { config: this.config });
    this.isHolding = true;
  }

  step(): void {
    const { random, log } = this;
    const what = random.below(10);
    if (what < 5) {
      for (let i = random.below(4); i >= 0; i--) this.stage();
      log.submit((error) => assert.equal(error, null));
    } else if (what === 5) log.flush((error) => assert.equal(error, null));
    else if (what === 6) this.recoveryPoint = log.recoveryPoint;
    else for (let i = random.below(30); i > 0 && this.waiting.length > 0; i--) this.completeOne();
  }

  private completeOne(): void {
    const at = this.random.below(Math.min(this.waiting.length, 4));
    for (const run of this.waiting.splice(at, 1)) run();
  }

  /** Transactions of three producers, of which most are aborted. */
  private stage(): void {
    const { random, log, open, sequences } = this;
    const id = random.below(3);
    const place = { baseOffset: log.nextOffset, partitionLeaderEpoch: 0, producerId: BigInt(id), producerEpoch: 0 };
    const ends = open.has(id) && random.oneIn(2);
    const data = { ...place, isTransactional: true, baseSequence: sequences[id], valueBytes: random.below(200) };
    const bytes = ends ? testMarker(random.oneIn(3) ? 'commit' : 'abort', 0, place) : testBatch(data);
    if (ends) open.delete(id);
    else {
      open.add(id);
      sequences[id]++;
    }
    log.stage(bytes, 0, bytes.length);
    this.batches.push(bytes);
  }

  /** Checks that all durable records survive, and that the transaction state matches them. */
  async crash(): Promise<void> {
    const { config, recoveryPoint, log, random } = this;
    const left = this.disk.crash({ random });
    const again = await openTestLog(left, logFixture(), { config, recoveryPoint, cleanShutdown: false });
    const { logEndOffset } = again;
    assert.ok(logEndOffset >= log.flushedOffset, `${logEndOffset} of ${log.flushedOffset} durable records are left`);
    const kept = this.batches.filter((batch) => batchLastOffset(batch, 0) < logEndOffset);
    for (const [offset, batch] of kept.entries()) {
      const read = await readFrom(again, offset, 1);
      assert.ok(read !== 'out-of-range' && Buffer.compare(read.bytes, batch) === 0, `the record at ${offset}`);
    }
    const producers = new ProducerState(10);
    const aborted = kept.map((batch) => producers.apply(batch, 0)).filter((each) => each !== null);
    const known = await promised<AbortedTransaction[]>((done) =>
      again.lookup.abortedTransactions(0, logEndOffset, done),
    );
    assert.deepEqual(known, aborted);
  }
}

const seeds = freshSeeds(160);

test('a power failure during writes and flushes loses no durable record and no aborted transaction', async () => {
  for (const seed of seeds) {
    const run = new Run(seed);
    try {
      await run.begin();
      for (let i = 10 + run.random.below(60); i > 0; i--) run.step();
      await run.crash();
    } catch (error) {
      throw new Error(`MILLRACE_SEED=${seed}`, { cause: error });
    }
  }
});
