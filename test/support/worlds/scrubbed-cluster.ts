import assert from 'node:assert/strict';
import { completed, promised } from '#engine/base/promised.ts';
import type { Finished } from '#engine/log/common/log-error.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import type { AlterScrubRequest, ScrubStatus } from '#engine/protocol/scrub-report.ts';
import { checksum } from '#native/checksum.ts';
import { cleanTestLog, jobsOver } from './cleaning-jobs.ts';
import { readFrom, testMarker } from './log-fixture.ts';
import { clusterTopic, ReplicaCluster } from './replica-cluster.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from './simulated-disk.ts';

interface ScrubbedClusterOptions {
  readonly seed?: number;
  readonly nodes?: number;
  readonly diskMs?: number;
  readonly directories?: number;
  readonly isCompacted?: boolean;
  readonly deleteRetentionMs?: number;
  readonly retentionMs?: number;
  readonly properties?: Readonly<Record<string, string>>;
}

/** One replicated partition, with the model of its committed records and the operator's commands. */
export class ScrubbedCluster {
  readonly cluster: ReplicaCluster;
  /** The key of each committed record, by offset. The value of a record is its offset. */
  readonly committed = new Map<number, string>();
  private readonly open = new Map<number, [number, string][]>();

  private constructor(cluster: ReplicaCluster) {
    this.cluster = cluster;
  }

  static async start({
    isCompacted = false,
    deleteRetentionMs = 86_400_000,
    retentionMs = -1,
    properties,
    ...rest
  }: ScrubbedClusterOptions = {}): Promise<ScrubbedCluster> {
    const topicConfigs = new Map([
      ['internal.segment.bytes', '900'],
      ['index.interval.bytes', isCompacted ? '0' : '200'],
      ['delete.retention.ms', String(deleteRetentionMs)],
      ['retention.ms', String(retentionMs)],
      ['cleanup.policy', isCompacted ? 'compact' : 'delete'],
    ]);
    const all = new Map(Object.entries({ 'log.cleaner.enable': 'false', ...properties }));
    return new ScrubbedCluster(await ReplicaCluster.start({ ...rest, partitions: 1, topicConfigs, properties: all }));
  }

  /** From metadata version 3.7 on, a broker can report a damaged replica, which is then replicated again. */
  async allowRebuilds(): Promise<void> {
    this.cluster.features = [{ name: 'metadata.version', level: 25 }];
    this.cluster.publish();
    await this.cluster.run(20);
  }

  async replica(id: number) {
    const partition = this.cluster.nodes.get(id)!.partition(clusterTopic, 0);
    await this.cluster.until(() => partition.isOpen, 'a replica opens');
    return partition;
  }

  /**
   * Appends one batch, in a transaction if `producer` is given. `-key` is a tombstone, which the model does not track.
   */
  async write(keys: readonly string[], producer?: number): Promise<void> {
    await this.append((baseOffset, partitionLeaderEpoch) => {
      const ofProducer = producer && {
        producerId: BigInt(producer),
        producerEpoch: 0,
        baseSequence: 0,
        isTransactional: true,
      };
      const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch, ...(ofProducer || {}) });
      const records = keys.map((key, at): [number, string] => [baseOffset + at, key]);
      for (const [offset, key] of records)
        builder.append(
          Math.floor(this.cluster.clock.wallMs()),
          Buffer.from(key.replace(/^-/, '')),
          key.startsWith('-') ? null : Buffer.from(String(offset)),
        );
      if (producer === undefined) for (const record of records) this.committed.set(...record);
      else this.open.set(producer, [...(this.open.get(producer) ?? []), ...records]);
      return builder.build(checksum);
    });
  }

  async end(producer: number, kind: 'commit' | 'abort'): Promise<void> {
    if (kind === 'commit') for (const record of this.open.get(producer) ?? []) this.committed.set(...record);
    this.open.delete(producer);
    await this.append((baseOffset, partitionLeaderEpoch) =>
      testMarker(kind, 0, { baseOffset, partitionLeaderEpoch, producerId: BigInt(producer), producerEpoch: 0 }),
    );
  }

  private async append(make: (baseOffset: number, epoch: number) => Uint8Array): Promise<void> {
    const leader = await this.replica(this.cluster.state(0).leader);
    const batch = make(leader.log.nextOffset, leader.leaderEpoch);
    leader.log.stage(batch, 0, batch.length);
    // A fetch that ended between the write and its announcement would seem to have missed the records.
    const announce = (done: Finished): void =>
      leader.log.submit((error) => {
        if (error === null) leader.written([], 0);
        done(error);
      });
    await this.cluster.finish(completed(announce));
  }

  async replicated(): Promise<void> {
    const { logEndOffset } = (await this.replica(this.cluster.state(0).leader)).log;
    for (const id of this.cluster.nodes.keys()) {
      const { log } = await this.replica(id);
      await this.cluster.until(() => log.highWatermark === logEndOffset, `node ${id} catches up`);
      await this.cluster.finish(completed((done) => log.flush(done)));
    }
  }

  /** Kills a node after its checkpoints, changes its files, and starts it again. */
  async restartWith(
    id: number,
    change: (files: Record<string, Uint8Array>) => void,
    fault: NonNullable<SimulatedDiskOptions['fault']> = () => null,
  ): Promise<void> {
    const { cluster } = this;
    (await this.replica(id)).published.recoveryPoint();
    await cluster.finish(cluster.nodes.get(id)!.writeCheckpoints());
    cluster.kill(id);
    const { root } = cluster.disks.get(id)!;
    const files = { ...cluster.disks.get(id)!.contents() };
    change(files);
    cluster.disks.set(id, new SimulatedDisk({ root, files, fault }));
    await cluster.restart(id);
    await cluster.run(20);
    await this.replica(id);
  }

  async compact(id: number): Promise<void> {
    const { cluster } = this;
    const replica = await this.replica(id);
    await cluster.finish(cleanTestLog(replica.log, jobsOver(replica.disk!), cluster.clock.wallMs()));
    replica.logChanged('end');
  }

  files(id: number, pattern = /\.log$/): [string, Uint8Array][] {
    const all = Object.entries(this.cluster.disks.get(id)!.contents());
    const own = all.filter(
      ([path, { length }]) => path.startsWith(`${clusterTopic}-0/`) && pattern.test(path) && length > 0,
    );
    return own.map(([path, bytes]): [string, Uint8Array] => [path, bytes.slice()]).sort(([a], [b]) => (a < b ? -1 : 1));
  }

  batches(id: number) {
    return this.files(id).flatMap(([path, bytes]) =>
      splitBatches(bytes).map((batch) => ({
        path,
        at: batch.byteOffset,
        length: batch.length,
        offset: view.batchBaseOffset(batch, 0),
      })),
    );
  }

  /** Flips a bit of the batch that begins at `offset`; by default in its first record. */
  async flip(id: number, offset: number, byte = 66): Promise<void> {
    const { path, at } = this.batches(id).find((batch) => batch.offset === offset)!;
    this.cluster.flipBit(id, path, at + byte);
    await this.cluster.settle();
  }

  /** Flips two bits, which no CRC can correct. */
  async garble(id: number, offset: number): Promise<void> {
    for (const byte of [66, 67]) await this.flip(id, offset, byte);
  }

  async ask(id: number, request: AlterScrubRequest = {}): Promise<ScrubStatus> {
    const status = await this.cluster.finish(
      this.cluster.nodes.get(id)!.shards[0]!.scrubbing.scrubber!.respond(request),
    );
    assert.ok(status !== null);
    return status;
  }

  /** Returns the findings as `first-last state`. */
  async scrub(id: number): Promise<string[]> {
    let status = await this.ask(id, { start: { topics: null, bytesPerSecond: 0 } });
    for (; status.pass!.endedMs < 0; status = await this.ask(id)) await this.cluster.run(5);
    return findingsOf(status);
  }

  /** Reads a replica as a read_committed consumer would. */
  async consume(id: number): Promise<Map<number, string>> {
    const { log } = await this.replica(id);
    const seen = new Map<number, string>();
    for (let offset = log.logStartOffset; offset < log.logEndOffset; ) {
      const read = await this.cluster.finish(readFrom(log, offset, 300));
      assert.ok(read !== 'out-of-range' && read.nextOffset > offset, `node ${id} has nothing at ${offset}`);
      const aborted = await this.cluster.finish(
        promised<AbortedTransaction[]>((done) => log.lookup.abortedTransactions(offset, read.nextOffset, done)),
      );
      for (const batch of splitBatches(read.bytes)) {
        assert.ok(view.isIntactBatch(batch, 0, batch.length, checksum));
        const base = view.batchBaseOffset(batch, 0);
        const isAborted = aborted.some(
          ({ producerId, firstOffset, lastOffset }) =>
            Number(producerId) === Number(view.batchProducerId(batch, 0)) && firstOffset <= base && base < lastOffset,
        );
        if (isAborted || view.batchIsControl(batch, 0)) continue;
        const cursor = new RecordCursor();
        const text = (at: number, length: number) => Buffer.from(cursor.bytes.subarray(at, at + length)).toString();
        for (cursor.openBatch(batch, 0); cursor.next(); ) {
          assert.equal(text(cursor.valueAt, cursor.valueLength), String(cursor.offset));
          seen.set(cursor.offset, text(cursor.keyAt, cursor.keyLength));
        }
      }
      offset = read.nextOffset;
    }
    return seen;
  }
}

export function findingsOf({ corruptions }: ScrubStatus): string[] {
  return corruptions.map(({ firstOffset, lastOffset, state }) => `${firstOffset}-${lastOffset} ${state}`);
}
