/**
 * Durable logs on two shards, whose appends, flushes and checkpoints finish in any order. Covers truncation, compaction,
 * retention, reopened, deleted and recreated logs, growing journals,
 * handoffs, changes of `flush.messages`, shard crashes and clean shutdowns.
 */
import assert from 'node:assert/strict';
import type { Disk } from '#engine/base/disk.ts';
import { completed, promised } from '#engine/base/promised.ts';
import type { DirectoryJournals } from '#engine/coordinator/directory-journals.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import type { LogData } from '#engine/log/lifecycle/log-transfer.ts';
import { resumeLog } from '#engine/log/open-log.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchBaseOffset, batchRecordCount } from '#engine/protocol/records/batch-view.ts';
import { decodeMetaProperties } from '#engine/quorum/meta-properties.ts';
import { checksum } from '#native/checksum.ts';
import { pickWeighted, SeededRandom } from '../../support/samples/seeded-random.ts';
import { cleanTestLog, jobsOver } from '../../support/worlds/cleaning-jobs.ts';
import { batchesOf } from '../../support/worlds/compaction-model.ts';
import {
  formattedFiles,
  shardWithJournal,
  type TestShard,
  testJournals,
} from '../../support/worlds/journal-fixture.ts';
import { type LogFixture, logFixture, openTestLog, testTopicId } from '../../support/worlds/log-fixture.ts';
import { type CrashState, RecordingDisk } from '../../support/worlds/recording-disk.ts';
import { ShuffledDisk } from '../../support/worlds/shuffled-disk.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import type { RecordedWorkload } from './crash-life.ts';
import { assertReplacedFilesAreWhole } from './files-of-state.ts';

/** What one log may and must contain. */
interface LogModel {
  /** The batch at each offset, which has one record. No other may ever be read. */
  readonly batches: readonly { readonly key: number; readonly bytes: Uint8Array }[];
  /** The records below were acknowledged. */
  readonly acknowledgedEnd: number;
  /** Retention may have deleted the records below. */
  readonly highestStart: number;
}
export type JournalMark = readonly LogModel[];

const partitions = [0, 1, 2];
const compacted = 0;
const emptyModel: LogModel = { batches: [], acknowledgedEnd: 0, highestStart: 0 };
const start = { files: formattedFiles, directories: [] };
const turns = 54;
const changes = {
  truncate: 3,
  compact: 2,
  retain: 2,
  recreate: 2,
  handOff: 2,
  toggle: 1,
  killShard: 1,
  restart: 1,
  reopen: 2,
};
type Opening = { readonly isFirstOpen?: boolean; readonly cleanShutdown?: boolean };
type Change = keyof typeof changes;

function configOf(partition: number, isDurable = true) {
  const policy = partition === compacted ? { cleanupCompact: true, cleanupDelete: false } : { retentionBytes: 3000 };
  const flushMessages = isDurable ? 1 : Number.MAX_SAFE_INTEGER;
  return { ...defaultLogConfig, segmentBytes: 2500, retentionMs: -1, flushMessages, ...policy };
}

function open(disk: Disk, fixture: LogFixture, partition: number, how: Opening = {}): Promise<PartitionLog> {
  return openTestLog(disk, fixture, { partition, cleanShutdown: false, config: configOf(partition), ...how });
}

class JournalWorkload {
  readonly shardsEver: TestShard[] = [];
  readonly #random: SeededRandom;
  readonly #recording: RecordingDisk<JournalMark>;
  readonly #disk: ShuffledDisk;
  readonly #fixture = logFixture();
  readonly #shards: TestShard[] = [];
  readonly #logs: PartitionLog[] = [];
  readonly #owners = partitions.map((partition) => partition % 2);
  #journals!: DirectoryJournals;
  #mark: JournalMark = partitions.map(() => emptyModel);
  #serial = 0;

  constructor(random: SeededRandom, recording: RecordingDisk<JournalMark>) {
    this.#random = random;
    this.#recording = recording;
    this.#disk = new ShuffledDisk(recording, random);
  }

  /** Every change is tried at least once. */
  async run(): Promise<void> {
    const random = this.#random;
    const required = Object.keys(changes) as Change[];
    await this.#start();
    for (let turn = 1; turn <= turns; turn++) {
      for (let count = 1 + random.below(5); count > 0; count--) {
        this.#append(random.below(partitions.length), true);
        for (let waits = random.below(6); waits > 0; waits--) await new Promise(setImmediate);
      }
      if (turn % 6 === 0) await this.#change(required.splice(random.below(required.length), 1)[0]);
      else if (random.oneIn(5)) await this.#change(pickWeighted(random, changes));
    }
    await this.#disk.drained();
  }

  #update(partition: number, change: Partial<LogModel>): void {
    this.#mark = this.#mark.with(partition, { ...this.#mark[partition], ...change });
    this.#recording.mark(this.#mark);
  }

  async #start(): Promise<void> {
    this.#journals = testJournals(this.#disk, this.#fixture, { firstBytes: 32 * 1024 });
    await this.#journals.recover();
    for (const shard of [0, 1]) await this.#startShard(shard, { isFirstOpen: true });
  }

  async #startShard(shard: number, how: Opening = {}): Promise<void> {
    this.#shards[shard] = await shardWithJournal(this.#disk, this.#fixture, this.#journals, shard);
    this.shardsEver.push(this.#shards[shard]);
    for (const partition of partitions) if (this.#owners[partition] === shard) await this.#open(partition, how);
  }

  async #open(partition: number, how: Opening = {}): Promise<void> {
    this.#logs[partition] = await open(this.#disk, this.#shards[this.#owners[partition]], partition, how);
  }

  async #close(log: PartitionLog): Promise<void> {
    await completed((done) => log.flushForClose(done));
    await completed((done) => log.close(done));
  }

  /** A few batches do not fit a frame, and are flushed while later ones use the journal. */
  #append(partition: number, isDurable: boolean): void {
    const log = this.#logs[partition];
    const baseOffset = log.nextOffset;
    const key = this.#random.below(4);
    const value = new Uint8Array(this.#random.oneIn(15) ? 9000 : this.#random.below(600)).fill(++this.#serial);
    const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 });
    const bytes = builder.append(1_000_000, Uint8Array.of(key), value).build(checksum);
    this.#update(partition, { batches: [...this.#mark[partition].batches, { key, bytes }] });
    log.stage(bytes, 0, bytes.length);
    log.submit((error) => {
      assert.equal(error, null);
      log.setHighWatermark(log.committableOffset);
      // Consumers see what is below the high watermark.
      const acknowledgedEnd = Math.max(baseOffset + 1, log.highWatermark, this.#mark[partition].acknowledgedEnd);
      if (isDurable) this.#update(partition, { acknowledgedEnd });
    });
  }

  async #change(change: Change): Promise<void> {
    const partition = change === 'compact' ? compacted : 1 + this.#random.below(2);
    const log = this.#logs[partition];
    await completed((done) => log.submit(done));
    if (change === 'truncate') await this.#truncate(partition);
    else if (change === 'compact') await this.#compact();
    else if (change === 'recreate') await this.#recreate(partition);
    else if (change === 'handOff') await this.#handOff(partition);
    else if (change === 'killShard') await this.#killShard(this.#owners[partition]);
    else if (change === 'restart') await this.#restart();
    else if (change === 'reopen') {
      await this.#close(log);
      await this.#open(partition, { cleanShutdown: true });
    } else if (change === 'retain') {
      this.#update(partition, { highestStart: log.logEndOffset });
      await promised((done) => log.retention.apply(0, done));
      this.#update(partition, { highestStart: log.logStartOffset });
    } else {
      log.setConfig(configOf(partition, false));
      this.#append(partition, false);
      await completed((done) => log.submit(done));
      log.setConfig(configOf(partition));
    }
  }

  async #truncate(partition: number): Promise<void> {
    const log = this.#logs[partition];
    const offset = Math.min(
      log.logEndOffset,
      Math.max(log.logStartOffset + 1, log.logEndOffset - this.#random.below(6)),
    );
    const { acknowledgedEnd, batches } = this.#mark[partition];
    this.#update(partition, { acknowledgedEnd: Math.min(acknowledgedEnd, offset) });
    await completed((done) => log.truncateTo(offset, done));
    this.#update(partition, { batches: batches.slice(0, offset) });
  }

  /** Appends go on meanwhile. */
  async #compact(): Promise<void> {
    if (this.#logs[compacted].segmentCount < 2) return;
    const jobs = jobsOver(this.#disk, { beforeReplace: () => this.#append(compacted, true) });
    await cleanTestLog(this.#logs[compacted], jobs, 1_000_000);
  }

  /** The new log has the same topic ID, like that of a replica that is moved away and back. */
  async #recreate(partition: number): Promise<void> {
    this.#update(partition, { acknowledgedEnd: 0 });
    await promised((done) => this.#logs[partition].lifecycle.retire(String(++this.#serial).padStart(32, '0'), done));
    this.#update(partition, emptyModel);
    await this.#open(partition);
  }

  async #handOff(partition: number): Promise<void> {
    const log = this.#logs[partition];
    while (!log.lifecycle.isExportable) await new Promise(setImmediate);
    let data!: LogData;
    await completed((done) => void (data = log.lifecycle.export(done)));
    this.#owners[partition] = 1 - this.#owners[partition];
    const { environment } = this.#shards[this.#owners[partition]];
    const identity = { topic: 'topic', partition, topicId: testTopicId };
    this.#logs[partition] = resumeLog(
      { ...identity, disk: this.#disk, environment, config: configOf(partition) },
      data,
    );
  }

  /** The successor uses the logs while the coordinator retires the old journal. */
  async #killShard(shard: number): Promise<void> {
    await this.#disk.drained();
    await Promise.all([this.#journals.shardDied(shard), this.#startShard(shard)]);
  }

  async #restart(): Promise<void> {
    await this.#disk.drained();
    const how = this.#random.below(3);
    for (const log of how === 0 ? this.#logs : []) await this.#close(log);
    if (how < 2) {
      for (const { journal } of this.#shards) await completed((done) => journal.close(done));
      await this.#journals.close(how === 0);
    }
    await this.#start();
  }
}

export async function journalWorkload(seed: number): Promise<RecordedWorkload<JournalMark>> {
  const recording = new RecordingDisk<JournalMark>(new SimulatedDisk(start));
  const life = new JournalWorkload(new SeededRandom(seed), recording);
  await life.run();
  for (const name of ['writes', 'checkpoints', 'overflows'] as const) {
    assert.ok(
      life.shardsEver.some(({ counts }) => counts[name] > 0),
      `the journals had no ${name}`,
    );
  }
  assert.ok(
    life.shardsEver.some(({ journal }) => journal.sizeBytes > 32 * 1024),
    'no journal has grown',
  );
  return { start, recorded: recording.recorded, check, restart };
}

/** Nothing is flushed here, because the replay must leave everything durable by itself. */
async function restart(disk: SimulatedDisk, marks: readonly JournalMark[]): Promise<JournalMark> {
  await testJournals(disk, logFixture(), { previousBrokerEpoch: 7 }).recover();
  return marks.at(-1) ?? [];
}

async function check({ image, marks }: CrashState<JournalMark>): Promise<void> {
  assertReplacedFilesAreWhole(image.files);
  const disk = new SimulatedDisk(image);
  const fixture = logFixture();
  const journals = testJournals(disk, fixture);
  await journals.recover();
  assert.equal(disk.offlineReason, null);
  assert.equal(journals.lossCount, 0, 'a power failure alone is no evidence of a loss');
  const files = disk.contents();
  assert.equal(decodeMetaProperties(files['meta.properties']).journals, undefined);
  assert.deepEqual(
    Object.keys(files).filter((path) => path.startsWith('millrace-journal')),
    [],
  );
  for (const [partition, model] of (marks.at(-1) ?? []).entries()) {
    await checkLog(await open(disk, fixture, partition), model, partition);
  }
}

async function checkLog(log: PartitionLog, { batches, acknowledgedEnd, highestStart }: LogModel, partition: number) {
  const found = new Set<number>();
  for (const batch of await batchesOf(log)) {
    // Compaction keeps the last batch that it has cleaned, even without its record.
    if (batchRecordCount(batch, 0) === 0) continue;
    const offset = batchBaseOffset(batch, 0);
    assert.ok(
      Buffer.from(batches[offset]?.bytes ?? []).equals(batch),
      `${log.directory} has a removed record at ${offset}`,
    );
    found.add(offset);
  }
  for (let offset = highestStart; offset < acknowledgedEnd; offset++) {
    const isReplaced = (later: number) => later > offset && batches[later].key === batches[offset].key;
    const isKept = found.has(offset) || (partition === compacted && found.values().some(isReplaced));
    assert.ok(isKept, `${log.directory} has lost the acknowledged record at ${offset}`);
  }
}
