import type { PartitionRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum, Compression } from '../../base/codec.ts';
import { topicMachineLimits as limits } from '../../base/coordinator-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { topicNameHashOfString } from '../../metadata/columns/placement.ts';
import type { DeletedTopic } from '../../metadata/delta.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { TopicMachine } from '../../protocol/topic-machine.ts';
import { lostDirectory } from '../../replica/common/log-directory.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { MachineKind, MachineResponse } from './machine-kind.ts';
import { MachineLoader } from './machine-loader.ts';
import { MachinePartition } from './machine-partition.ts';

export interface TopicMachinesOptions {
  readonly replicas: ShardReplicas;
  readonly config: ShardConfig;
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly checksum: Checksum;
  readonly compression: Compression;
  /** Gets the time that the log of a partition took to load. */
  readonly onLoaded?: (ms: number) => void;
}

interface HostedMachine<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>> {
  readonly partition: MachinePartition<Call, Reply, Rec, Message, Machine>;
  readonly loader: MachineLoader<Call, Reply, Rec, Message, Machine> | undefined;
  /** Called once, when loading succeeds, fails or is cancelled. */
  ended(): void;
}

/** The partition of an internal topic, as a request names it, and a call to its machine. */
export interface MachineRequest<Call> {
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly call: Call;
}

/**
 * One state machine for each internal topic partition that this shard owns and this node leads. A partition with a log
 * must be loaded first: in the background after an election, or immediately if a call arrives.
 */
export class TopicMachines<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>> {
  private readonly kind: MachineKind<Call, Reply, Rec, Message, Machine>;
  private readonly options: TopicMachinesOptions;
  private readonly topicHash: number;
  private readonly hosted = new Map<PartitionRow, HostedMachine<Call, Reply, Rec, Message, Machine>>();
  /** Partitions waiting to be loaded, oldest first, each with the topics deleted meanwhile. */
  private readonly queue = new Map<PartitionRow, DeletedTopic[]>();
  /** Partitions that failed to load, with the monotonic time of the next attempt. */
  private readonly failed = new Map<PartitionRow, number>();
  private inBackground = 0;
  private isClosed = false;

  constructor(kind: MachineKind<Call, Reply, Rec, Message, Machine>, options: TopicMachinesOptions) {
    this.kind = kind;
    this.options = options;
    this.topicHash = topicNameHashOfString(kind.topic);
  }

  /** Handles a call. Returns a function that cancels it. */
  ask(
    { row, topicGeneration, call }: MachineRequest<Call>,
    respond: (response: MachineResponse<Reply>) => void,
  ): (() => void) | undefined {
    const refuse = (code: number): undefined => {
      respond({ errorCode: code, reply: null });
    };
    if (!this.isServed(row, topicGeneration)) {
      this.drop(row);
      return refuse(errorCode.NOT_COORDINATOR);
    }
    const kept = this.hosted.get(row) ?? (this.mayTry(row) ? this.load(row, () => {}) : null);
    if (kept === null) return refuse(errorCode.NOT_COORDINATOR);
    if (!kept.partition.isLoaded) return refuse(errorCode.COORDINATOR_LOAD_IN_PROGRESS);
    return kept.partition.call(call, respond);
  }

  /** This node leads the partition; it may have led it before. */
  lead(row: PartitionRow): void {
    const { topics, partitions } = this.options.replicas.metadata;
    const topicRow = partitions.topicRow(row);
    // Comparing the hash avoids a name lookup for nearly all partitions.
    if (topics.nameHashOf(topicRow) !== this.topicHash) return;
    if (topics.findByNameString(this.kind.topic) !== topicRow) return;
    const known = this.hosted.get(row);
    if (known !== undefined) {
      if (known.partition.options.leaderEpoch === partitions.leaderEpoch(row)) return;
      this.drop(row);
    }
    if (this.mayHaveRecords(row) && !this.queue.has(row)) this.queue.set(row, []);
    this.pump();
  }

  /** This node does not lead the partition any more. */
  drop(row: PartitionRow): void {
    // This runs for every partition that the broker follows, and both maps are usually empty.
    if (this.queue.size > 0) this.queue.delete(row);
    if (this.failed.size > 0) this.failed.delete(row);
    const known = this.hosted.get(row);
    if (known === undefined) return;
    this.hosted.delete(row);
    known.loader?.stop();
    known.partition.unload();
    known.ended();
  }

  /** Called once the log directories are scanned, so that the columns show which partitions have a log. */
  logsFound(): void {
    const { replicas, nodeId } = this.options;
    const { topics, partitions } = replicas.metadata;
    const topicRow = topics.findByNameString(this.kind.topic);
    const count = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
    for (let partition = 0; partition < count; partition++) {
      const row = topics.partitionRow(topicRow, partition);
      if (partitions.leader(row) === nodeId && replicas.table.owns(row)) this.lead(row);
    }
  }

  topicsDeleted(topics: readonly DeletedTopic[]): void {
    for (const { partition } of this.hosted.values()) partition.topicsDeleted(topics);
    for (const deleted of this.queue.values()) deleted.push(...topics);
  }

  /** The marker of a transaction with records in a partition is committed. */
  endTransaction(row: PartitionRow, producerId: bigint, isCommitted: boolean): void {
    this.hosted.get(row)?.partition.endTransaction(producerId, isCommitted);
  }

  /** The machines whose partitions are loaded. */
  *loaded(): Iterable<Machine> {
    for (const { partition } of this.hosted.values()) if (partition.isLoaded) yield partition.machine;
  }

  close(): void {
    this.isClosed = true;
    for (const row of [...this.hosted.keys()]) this.drop(row);
  }

  private isServed(row: PartitionRow, topicGeneration: number): boolean {
    const { replicas, nodeId } = this.options;
    const { partitions, runtime } = replicas.metadata;
    if (this.isClosed || !partitions.isLive(row) || partitions.topicGeneration(row) !== topicGeneration) return false;
    if (partitions.leader(row) !== nodeId) return false;
    const directory = runtime.logDirectory(row);
    if (directory < 0) return directory !== lostDirectory;
    return replicas.directories[directory]?.disk.isOnline() === true;
  }

  /** After an unclean election, a replica without a log may get records from the others. */
  private mayHaveRecords(row: PartitionRow): boolean {
    const { replicas } = this.options;
    const { partitions, runtime } = replicas.metadata;
    // Before the logs are found, opening this one would create a second log, and the real one would become stray.
    return (
      runtime.logDirectory(row) >= 0 || (replicas.table.hasStarted(row) && partitions.leaderRecoveryState(row) !== 0)
    );
  }

  private mayTry(row: PartitionRow): boolean {
    const atMs = this.failed.get(row);
    if (atMs !== undefined && this.options.clock.monotonicMs() < atMs) return false;
    this.failed.delete(row);
    return true;
  }

  private pump(): void {
    while (this.inBackground < limits.loadsAtOnce && this.queue.size > 0) {
      const [row] = this.queue.keys();
      const topicGeneration = this.options.replicas.metadata.partitions.topicGeneration(row!);
      if (!this.isServed(row!, topicGeneration)) {
        this.queue.delete(row!);
        continue;
      }
      this.inBackground += 1;
      this.load(row!, () => {
        this.inBackground -= 1;
        this.pump();
      });
    }
  }

  /**
   * Creates a partition's state machine, and starts loading its log if it has one. Returns null if the log is unusable.
   */
  private load(row: PartitionRow, ended: () => void): HostedMachine<Call, Reply, Rec, Message, Machine> | null {
    const { replicas, clock, checksum, compression, logger, config } = this.options;
    const { partitions } = replicas.metadata;
    const topicGeneration = partitions.topicGeneration(row);
    const deletedTopics = this.queue.get(row) ?? [];
    this.queue.delete(row);
    const served = new MachinePartition(this.kind.createMachine(), {
      kind: this.kind,
      row,
      topicGeneration,
      leaderEpoch: partitions.leaderEpoch(row),
      replicas,
      clock,
      checksum,
      compression,
      maxBatchBytes: () => config.topicSettings(partitions.topicRow(row)).validation.maxMessageBytes,
      lost: (lost, error) => {
        if (error !== undefined)
          logger.error({ err: error, row }, `a partition of ${this.kind.subject} failed and is being reloaded`);
        if (this.hosted.get(row)?.partition === lost) this.drop(row);
      },
    });
    if (!this.mayHaveRecords(row)) {
      served.loaded();
      ended();
      return this.addHosted(row, { partition: served, loader: undefined, ended: () => {} });
    }
    const partition = replicas.find(row, topicGeneration);
    if (typeof partition === 'number') {
      // The elected replica may still be comparing its log with the others.
      if (partition === errorCode.NOT_LEADER_OR_FOLLOWER && replicas.table.isLive(row))
        this.loadLater(row, limits.leaderRetryMs);
      ended();
      return null;
    }
    served.topicsDeleted(deletedTopics);
    const loader = this.createLoader(partition, served);
    const kept = this.addHosted(row, { partition: served, loader, ended: once(ended) });
    loader.start();
    return kept;
  }

  private createLoader(
    partition: Partition,
    served: MachinePartition<Call, Reply, Rec, Message, Machine>,
  ): MachineLoader<Call, Reply, Rec, Message, Machine> {
    const { clock, logger, checksum, compression } = this.options;
    const { kind } = this;
    const { machine } = served;
    const { row } = partition.identity;
    const startedMs = clock.monotonicMs();
    const loader = new MachineLoader(partition, { kind, machine, clock, checksum, compression, logger }, (error) => {
      const kept = this.hosted.get(row);
      if (error === null) {
        served.loaded();
        if (machine.tailLength >= 0) served.awaitTail(partition, loader.endOffset);
        const size = kind.sizeOf(machine);
        const fields = { [kind.subject]: size, ms: Math.round(clock.monotonicMs() - startedMs) };
        this.options.onLoaded?.(clock.monotonicMs() - startedMs);
        if (size > 0) logger.info({ partition: partition.name, ...fields }, `${kind.subject} are loaded`);
        kept?.ended();
      } else {
        const isLeader = partition.role === 'leader';
        if (isLeader) logger.error({ err: error, partition: partition.name }, `${kind.subject} could not be loaded`);
        if (kept?.partition === served) this.drop(row);
        this.loadLater(row, isLeader ? limits.loadRetryMs : limits.leaderRetryMs);
      }
    });
    return loader;
  }

  /** The partition is loaded even if no call arrives, because its open transactions must be ended. */
  private loadLater(row: PartitionRow, delayMs: number): void {
    const { clock } = this.options;
    const atMs = clock.monotonicMs() + delayMs;
    this.failed.set(row, atMs);
    clock.schedule(delayMs, () => {
      if (this.failed.get(row) !== atMs) return;
      this.failed.delete(row);
      this.lead(row);
    });
  }

  private addHosted(
    row: PartitionRow,
    kept: HostedMachine<Call, Reply, Rec, Message, Machine>,
  ): HostedMachine<Call, Reply, Rec, Message, Machine> {
    this.hosted.set(row, kept);
    return kept;
  }
}

function once(run: () => void): () => void {
  let isDone = false;
  return () => {
    if (isDone) return;
    isDone = true;
    run();
  };
}
