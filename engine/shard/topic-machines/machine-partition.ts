import { BlockMemory } from '../../base/block-memory.ts';
import type { PartitionRow } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { type Checksum, type Compression, compressionCodec } from '../../base/codec.ts';
import { topicMachineLimits as limits } from '../../base/coordinator-limits.ts';
import { batchLimits } from '../../base/limits.ts';
import type { DeletedTopic } from '../../metadata/delta.ts';
import { errorCode } from '../../protocol/errors.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import type { MachineEffect, Moment, TopicMachine } from '../../protocol/topic-machine.ts';
import { Append, type AppendSink } from '../../replica/appending/append.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import { deleteRecordsBefore, mayDeleteRecords } from '../../replica/partition/delete-records.ts';
import type { FetchWaiter } from '../../replica/partition/fetch-waiters.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { MachineKind, MachineResponse, PrunableSource } from './machine-kind.ts';

export interface MachinePartitionOptions<
  Call,
  Reply,
  Rec,
  Message,
  Machine extends TopicMachine<Call, Reply, Rec, Message>,
> {
  readonly kind: MachineKind<Call, Reply, Rec, Message, Machine>;
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly leaderEpoch: number;
  readonly replicas: ShardReplicas;
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly compression: Compression;
  /** max.message.bytes of the topic. */
  readonly maxBatchBytes: () => number;
  /** The partition's log takes no more records, or the machine failed unexpectedly (`error`). */
  readonly lost: (partition: MachinePartition<Call, Reply, Rec, Message, Machine>, error?: unknown) => void;
}

/** Longer delays are split into several timers. */
const longestSleepMs = 24 * 60 * 60 * 1000;

/** Large enough for a batch with one committed offset. */
const batchBytes = 256;
/** The waiter of calls that need no response. */
const noWaiter = 0;
const batchMemory = new BlockMemory();

const losses: ReadonlySet<number> = new Set([
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

type AppendEffect<Rec> = Extract<MachineEffect<never, Rec>, { readonly kind: 'append' }>;

/** A machine with its partition's log, its clock, and the calls that wait for its responses. */
export class MachinePartition<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>>
  implements AppendSink
{
  readonly options: MachinePartitionOptions<Call, Reply, Rec, Message, Machine>;
  readonly machine: Machine;
  isLoaded = false;
  /** Topics that were deleted while the partition was loading. */
  private deletedTopics: DeletedTopic[] = [];
  /** Transactions that ended meanwhile: their markers may come after the range that is loaded. */
  private endedTransactions: { readonly producerId: bigint; readonly isCommitted: boolean }[] = [];
  private readonly waiters = new Map<number, (response: MachineResponse<Reply>) => void>();
  private nextWaiter = 1;
  private isApplyingEffects = false;
  private isStopped = false;
  private timer: Timer | undefined;
  private tailWaiter: FetchWaiter | undefined;
  /** Resolves once the batches being compressed are appended, which keeps them in order. */
  private compressing: Promise<void> = Promise.resolve();
  private wakesAtMs = Number.POSITIVE_INFINITY;

  private readonly source: PrunableSource<Call>;

  constructor(machine: Machine, options: MachinePartitionOptions<Call, Reply, Rec, Message, Machine>) {
    this.machine = machine;
    this.options = options;
    this.source = {
      leaderEpoch: options.leaderEpoch,
      isOver: () => this.isStopped,
      prune: (offset) => this.prune(offset),
      call: (call) => {
        if (!this.isStopped) this.handleEvent((now) => this.machine.call(call, noWaiter, now));
      },
    };
  }

  loaded(): void {
    this.isLoaded = true;
    this.handleEvent((now) => {
      this.machine.loaded(now);
      for (const { producerId, isCommitted } of this.endedTransactions) {
        this.machine.endTransaction(producerId, isCommitted);
      }
      if (this.deletedTopics.length > 0) this.machine.topicsDeleted(this.deletedTopics, now);
    });
    this.deletedTopics = [];
    this.endedTransactions = [];
  }

  /** Some loaded records are above the high watermark: they take effect when it reaches `endOffset`. */
  awaitTail(partition: Partition, endOffset: number): void {
    if (this.isStopped) return;
    const look = (): void => {
      if (partition.readError(this.options.leaderEpoch) !== 0 || partition.log.highWatermark < endOffset) return;
      this.tailWaiter?.end();
      this.handleEvent((now) => this.machine.tailCommitted(now));
    };
    this.tailWaiter = partition.waiters.begin(look);
    look();
  }

  /** Returns a function that cancels the call, so that its response is dropped. */
  call(call: Call, respond: (response: MachineResponse<Reply>) => void): () => void {
    const waiter = this.nextWaiter;
    this.nextWaiter += 1;
    this.waiters.set(waiter, respond);
    this.handleEvent((now) => this.machine.call(call, waiter, now));
    return () => this.waiters.delete(waiter);
  }

  topicsDeleted(topics: readonly DeletedTopic[]): void {
    if (!this.isLoaded) {
      this.deletedTopics.push(...topics);
      return;
    }
    this.handleEvent((now) => this.machine.topicsDeleted(topics, now));
  }

  /** The marker of a transaction with records in this partition is committed. */
  endTransaction(producerId: bigint, isCommitted: boolean): void {
    if (this.isLoaded) this.handleEvent(() => this.machine.endTransaction(producerId, isCommitted));
    else this.endedTransactions.push({ producerId, isCommitted });
  }

  /** Fails every waiting call, so that its client looks for the coordinator again. */
  unload(): void {
    if (this.isStopped) return;
    if (this.isLoaded) this.handleEvent((now) => this.machine.unload(now));
    this.isStopped = true;
    // Some calls may wait for the results of messages.
    this.failWaiters();
    this.timer?.cancel();
    this.tailWaiter?.end();
  }

  /** An append of the machine has ended; `tag` is its number. */
  completed(tag: number, code: number, baseOffset: number): void {
    if (this.isStopped) return;
    this.handleEvent((now) => this.machine.appended(tag, code, baseOffset, now));
    if (losses.has(code)) this.options.lost(this);
  }

  written(): void {
    // The machine waits for the record to be committed.
  }

  /**
   * Passes an event to the state machine, and applies its effects. A failure reloads this partition without stopping
   * the shard.
   */
  private handleEvent(event: (now: Moment) => void): void {
    const { clock } = this.options;
    try {
      event({ monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() });
      this.applyEffects();
    } catch (error) {
      this.options.lost(this, error);
      // The machine may have forgotten some of these calls.
      this.failWaiters();
    }
  }

  private failWaiters(): void {
    const waiters = [...this.waiters.values()];
    this.waiters.clear();
    for (const respond of waiters) respond({ errorCode: errorCode.NOT_COORDINATOR, reply: null });
  }

  /** Followers advance their log start offsets when they fetch, so nothing waits for them. */
  private prune(offset: number): void {
    const { replicas, row, topicGeneration, leaderEpoch } = this.options;
    const partition = replicas.find(row, topicGeneration);
    if (typeof partition === 'number' || !partition.hasLog || partition.readError(leaderEpoch) !== 0) return;
    if (mayDeleteRecords(partition)) deleteRecordsBefore(partition, offset, 0, () => {});
  }

  /** Loops, because an append may complete synchronously and cause more effects. */
  private applyEffects(): void {
    if (this.isApplyingEffects) return;
    this.isApplyingEffects = true;
    try {
      for (let effects = this.machine.takeEffects(); effects.length > 0; effects = this.machine.takeEffects()) {
        for (const effect of effects) this.applyEffect(effect);
      }
    } finally {
      this.isApplyingEffects = false;
    }
    this.sleep();
  }

  private applyEffect(effect: MachineEffect<Reply, Rec, Message>): void {
    if (effect.kind === 'response') {
      const respond = this.waiters.get(effect.waiter);
      this.waiters.delete(effect.waiter);
      respond?.({ errorCode: 0, reply: effect.reply });
      return;
    }
    if (effect.kind === 'send') {
      this.options.kind.send(effect.message, this.source);
      return;
    }
    const { kind, checksum, compression, maxBatchBytes } = this.options;
    const codec = kind.codec();
    const isPlain = codec === compressionCodec.none;
    const builder = this.gather(effect, isPlain ? maxBatchBytes() : batchLimits.inflatedBytes);
    if (builder === null) this.completed(effect.id, errorCode.MESSAGE_TOO_LARGE, -1);
    else if (isPlain) this.append(effect, builder.build(checksum));
    else {
      const compressed = builder.buildCompressed(checksum, compression, codec);
      this.compressing = Promise.all([compressed, this.compressing])
        .then(([batch]) => this.append(effect, batch))
        .catch((error: unknown) => this.options.lost(this, error));
    }
  }

  private append({ id, producer }: AppendEffect<Rec>, batch: Uint8Array): void {
    if (this.isStopped) return;
    const { row, topicGeneration, replicas, maxBatchBytes } = this.options;
    if (batch.length > maxBatchBytes()) this.completed(id, errorCode.MESSAGE_TOO_LARGE, -1);
    else {
      const append = new Append(batch, 0, batch.length, -1, this, id);
      append.origin = 'coordinator';
      append.verifiedAtMs = producer?.verifiedAtMs ?? 0;
      replicas.append(row, topicGeneration, append);
    }
  }

  /** Returns null if the records exceed `maxBytes`. A few request bytes can expand to a record with a long group ID. */
  private gather({ records, producer }: AppendEffect<Rec>, maxBytes: number): BatchBuilder | null {
    const { clock } = this.options;
    const identity =
      producer === undefined
        ? {}
        : { producerId: producer.producerId, producerEpoch: producer.epoch, isTransactional: true };
    const builder = new BatchBuilder({ baseSequence: 0, ...identity }, batchMemory.take(batchBytes));
    const nowMs = clock.wallMs();
    for (const record of records) {
      const { key, value } = this.options.kind.encode(record);
      builder.append(nowMs, key, value);
      if (builder.sizeBytes > maxBytes) return null;
    }
    return builder;
  }

  /**
   * Sets the timer for the next deadline. Sessions are extended constantly, and waking early is cheaper than resetting
   * the timer each time.
   */
  private sleep(): void {
    const atMs = this.machine.nextDeadlineMs;
    if (this.isStopped || !this.isLoaded || atMs >= this.wakesAtMs) return;
    this.timer?.cancel();
    this.wakesAtMs = atMs;
    const nowMs = this.options.clock.monotonicMs();
    const delayMs = Math.min(Math.max(Math.ceil(atMs - nowMs), 0), longestSleepMs);
    this.timer = this.options.clock.schedule(delayMs, () => this.wake(nowMs + delayMs));
  }

  private wake(dueMs: number): void {
    this.wakesAtMs = Number.POSITIVE_INFINITY;
    if (this.isStopped) return;
    const lateMs = this.options.clock.monotonicMs() - dueMs;
    this.handleEvent((now) => {
      // The shard was stalled for this long, so requests that arrived meanwhile have not been read yet.
      if (lateMs > limits.heldUpMs) this.machine.postpone(lateMs + limits.heldUpMs);
      this.machine.advance(now);
    });
  }
}
