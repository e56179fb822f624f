/** A node's real storage components, run sequentially without threads on any Disk. */

import assert from 'node:assert/strict';
import type { Disk } from '#engine/base/disk.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed } from '#engine/base/promised.ts';
import { Slices } from '#engine/base/slices.ts';
import { LogCheckpoints } from '#engine/coordinator/log-checkpoints.ts';
import {
  markCleanShutdown,
  type NodeDirectory,
  previousBrokerEpoch,
  readCleanShutdown,
  removeCleanShutdown,
} from '#engine/coordinator/log-directories.ts';
import { LogFinder } from '#engine/coordinator/log-finder.ts';
import { StaleCheckpoints } from '#engine/coordinator/stale-checkpoints.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { plainRecordWalk } from '#engine/log/validation/walk-records.ts';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import type { LogSummary } from '#engine/protocol/log-summary.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { alterLogDirectory } from '#engine/replica/manager/alter-log-directory.ts';
import { ShardReplicas } from '#engine/replica/manager/shard-replicas.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { validationConfig } from '../../support/samples/validation-config.ts';
import { appendSink } from '../../support/worlds/append-sink.ts';
import { type LogFixture, logFixture } from '../../support/worlds/log-fixture.ts';
import { firstDirectory, partitionState } from '../../support/worlds/partition-state.ts';
import { lonelyReplication, unboundedMoves } from './lonely-replication.ts';

export interface SmallTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
}

const brokerEpoch = 7;
const state = partitionState({ directories: [firstDirectory] });

export class SmallNode {
  readonly fixture: LogFixture = logFixture();
  readonly #writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 4096, topicBuckets: 16 });
  readonly #metadata: SharedMetadata;
  readonly #directories: readonly NodeDirectory[];
  readonly #requestedWrites: Promise<void>[] = [];
  readonly #checkpoints: LogCheckpoints;
  readonly #stale = new StaleCheckpoints((topics) => this.#checkpoints.write(undefined, topics));
  readonly #unsubmitted = new Set<{ submit(): void }>();
  readonly #config: LogConfig;
  readonly #slices = new Slices({ clock: this.fixture.clock, defer: setImmediate });
  #replicas!: ShardReplicas;
  #offset = 0;

  private constructor(disks: readonly Disk[], topics: readonly SmallTopic[], config: Partial<LogConfig>) {
    this.#config = { ...defaultLogConfig, ...config };
    this.#metadata = new SharedMetadata(this.#writer.describe());
    for (const topic of topics) this.#publish(topic);
    this.#directories = disks.map((disk) => {
      const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
      return { path: disk.root, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 };
    });
    this.#checkpoints = new LogCheckpoints(this.#directories, this.#metadata, this.fixture.logger);
  }

  /** `topics` stands in for the contents of the metadata log. `wasKilled`: the last process died, but not its machine. */
  static async start(
    disks: Disk | readonly Disk[],
    topics: readonly SmallTopic[],
    config: Partial<LogConfig>,
    wasKilled = false,
  ): Promise<SmallNode> {
    const node = new SmallNode('root' in disks ? [disks] : disks, topics, config);
    for (const directory of node.#directories) {
      // Sync the directory first, as loadStorage does.
      await completed((done) => directory.disk.syncDirectory('.', done));
      await readCleanShutdown(directory);
      await removeCleanShutdown(directory);
    }
    let next = 0;
    const hex = (): string => String(next++).padStart(32, '0');
    const finder = new LogFinder({
      nodeId: 1,
      directories: node.#directories,
      metadata: node.#metadata,
      checkpoints: node.#checkpoints,
      logger: node.fixture.logger,
      randomHex: hex,
      summaries: {
        checksum: node.fixture.environment.checksum,
        directoryIds: node.#directories.map(() => firstDirectory),
        brokerEpoch,
        intactEpoch: wasKilled ? brokerEpoch : previousBrokerEpoch(node.#directories),
      },
    });
    await finder.find();
    await finder.removeDeleted();
    node.#replicas = node.#makeReplicas();
    node.#slices.run(node.#replicas.start());
    if (node.#directories.some(({ isClean }) => !isClean)) node.#recover(topics);
    await node.#settle();
    return node;
  }

  /** Runs the broker's background recovery, which a clean shutdown requires. */
  #recover(topics: readonly SmallTopic[]): void {
    for (const { name, partitions } of topics) {
      for (let partition = 0; partition < partitions; partition++) {
        if (this.#replicas.table.needsRecovery(this.#row(name, partition))) this.partition(name, partition);
      }
    }
  }

  #makeReplicas(): ShardReplicas {
    const { environment, clock, logger } = this.fixture;
    const unthrottled = { leaderThrottled: new Set<number>(), followerThrottled: new Set<number>() };
    const settings = { log: this.#config, validation: validationConfig(), minInsyncReplicas: 1, ...unthrottled };
    return new ShardReplicas({
      nodeId: 1,
      shard: 0,
      metadata: this.#metadata,
      environment,
      directories: this.#directories.map(({ disk, isClean, logsWord }) => ({
        disk,
        isClean,
        logs: new Int32Array(logsWord),
      })),
      host: {
        clock,
        sharedMs: () => clock.monotonicMs(),
        logger,
        clientLog: logger,
        checksum: environment.checksum,
        recordWalk: plainRecordWalk,
        compression: environment.compression,
        jobs: { checkBatch: () => assert.fail('nothing is compressed here') },
        shard: 0,
        settingsOf: () => settings,
        replication: lonelyReplication,
        needsSubmit: (submittable) => this.#unsubmitted.add(submittable),
        fileDeleteDelayMs: () => 60_000,
        isCordoned: () => false,
        moves: unboundedMoves,
        writeCheckpoints: (_which, done) => void this.#requestedWrites.push(this.writeCheckpoints().then(done)),
        logLost: () => {},
        suspectLog: ({ topic, partition }) => assert.fail(`${topic}-${partition} seems to be damaged`),
        abandoned: ({ topic, partition }, _offsets, reason) =>
          assert.fail(`${topic}-${partition} lost records: ${reason}`),
        countAppended: () => {},
      },
    });
  }

  /** Like the publisher, first removes the checkpoint entries of any earlier topic with this name. */
  async create(made: SmallTopic): Promise<void> {
    const changes = { createdTopics: new Map([[made.id, made]]), removedTopics: new Map() };
    await new Promise<void>((resolve) => {
      if (this.#stale.mayPublish(changes, resolve)) resolve();
    });
    this.#publish(made);
  }

  #publish({ name, id, partitions }: SmallTopic): void {
    const topic = { name, id, isInternal: false, config: encodeTopicConfig(new Map()) };
    const states = Array.from({ length: partitions }, () => state);
    const needs = new RequiredCapacity();
    needs.addTopic(topic, states);
    for (const segment of this.#writer.reserve(needs)) this.#metadata.addSegment(segment);
    this.#writer.createTopic(topic, states);
  }

  /** Deletes the topic's metadata and then its files. */
  remove({ name, id, partitions }: SmallTopic): void {
    const gone = { topic: { name, id }, partitions: undefined };
    const changes = { createdTopics: new Map(), removedTopics: new Map([[id, gone]]) };
    assert.ok(this.#stale.mayPublish(changes, () => {}));
    const topicRow = this.#metadata.topics.findByNameString(name);
    const topicId = this.#metadata.topics.idOf(topicRow);
    const removed = Array.from({ length: partitions }, (_, partition) => ({
      row: this.#row(name, partition),
      topic: name,
      topicId,
      partition,
      topicDeleted: true,
      isSeen: true,
    }));
    this.#writer.removeTopic(topicRow, ++this.#offset);
    for (const each of removed) this.#replicas.remove(each);
    this.#writer.reclaim(this.#offset);
  }

  /** Appends like a Produce request, and returns the base offset. */
  append(topic: string, partition: number, bytes: Uint8Array): number {
    let response: { code: number; offset: number } | null = null;
    const sink = appendSink((_tag, code, offset) => void (response = { code, offset }));
    const row = this.#row(topic, partition);
    const generation = this.#metadata.partitions.topicGeneration(row);
    this.#replicas.append(row, generation, new Append(bytes, 0, bytes.length, -1, sink, 0));
    for (const submittable of this.#unsubmitted) submittable.submit();
    this.#unsubmitted.clear();
    assert.notEqual(response, null, 'a disk that responds at once is done at once');
    const { code, offset } = response!;
    assert.equal(code, 0, `append to ${topic}-${partition}: error ${code}`);
    return offset;
  }

  async flush(topic: string, partition: number): Promise<number> {
    const { log } = this.partition(topic, partition);
    const endOffset = log.logEndOffset;
    await completed((done) => log.flush(done));
    this.partition(topic, partition).published.recoveryPoint();
    return endOffset;
  }

  partition(topic: string, partition: number): Partition {
    const row = this.#row(topic, partition);
    const found = this.#replicas.find(row, this.#metadata.partitions.topicGeneration(row));
    assert.ok(typeof found !== 'number' && found.hasLog, `${topic}-${partition} cannot be opened`);
    return found;
  }

  /** Closes a log as if it had been idle. */
  closeIdle(topic: string, partition: number): Promise<void> {
    return new Promise((closed) => assert.ok(this.#replicas.dropIdle(this.partition(topic, partition), closed)));
  }

  /** Null unless the log is closed. */
  summaryOf(topic: string, partition: number): LogSummary | null {
    return this.#replicas.table.summaries.usable(this.#row(topic, partition));
  }

  /** Starts moving a log to another directory. */
  async move(topic: string, partition: number, directory: number): Promise<void> {
    const code = await new Promise((resolve) =>
      alterLogDirectory(this.#replicas, topic, partition, directory, resolve),
    );
    assert.equal(code, 0, `${topic}-${partition} can not be moved`);
  }

  /** Advances the clock and the moves in progress. */
  async step(ms: number): Promise<void> {
    for (let at = 0; at < ms; at++) {
      this.fixture.clock.advance(1);
      if (this.#requestedWrites.length > 0) await this.#settle();
    }
    this.#replicas.moves.tick();
    await this.#settle();
  }

  /** Lets the moves that wait for a checkpoint continue, so that no log is replaced while the caller reads it. */
  async #settle(): Promise<void> {
    while (this.#requestedWrites.length > 0) await this.#requestedWrites.shift();
  }

  /** The directory of the future log, or -1 if there is none. */
  futureOf(topic: string, partition: number): number {
    return this.#metadata.runtime.futureDirectory(this.#row(topic, partition));
  }

  deleteRecords(topic: string, partition: number, offset: number): void {
    deleteRecordsBefore(this.partition(topic, partition), offset, 0, () => {});
  }

  writeCheckpoints(): Promise<void> {
    return this.#checkpoints.write();
  }

  /** A clean shutdown. */
  async stop(): Promise<void> {
    const failed = await new Promise<ReadonlySet<number>>((resolve) => this.#slices.run(this.#replicas.close(resolve)));
    assert.equal(failed.size, 0);
    await this.writeCheckpoints();
    for (const directory of this.#directories) await markCleanShutdown(directory, brokerEpoch);
  }

  #row(topic: string, partition: number): number {
    const topicRow = this.#metadata.topics.findByNameString(topic);
    return this.#metadata.topics.partitionRow(topicRow, partition);
  }
}
