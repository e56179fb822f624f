import { MessageChannel } from 'node:worker_threads';
import type { Piscina } from 'piscina';
import { batchLimits } from '#engine/base/limits.ts';
import type { Logger } from '#engine/base/logger.ts';
import { cleanerLimits } from '#engine/base/partition-limits.ts';
import { payloadLimits } from '#engine/base/payload-limits.ts';
import { RateLimiter } from '#engine/base/rate-limiter.ts';
import type { AssignedPartitions, AssignmentTask } from '#engine/groups/consumer/assign/types.ts';
import type { TaskAssignment, TaskTargets } from '#engine/groups/streams/sticky.ts';
import { systemClock } from '#engine/io/clock.ts';
import type {
  CleaningJob,
  CleaningJobs,
  CleaningReport,
  CleaningRequest,
  CompactedSegment,
  ReplaceVerdict,
} from '#engine/log/compaction/cleaning-request.ts';
import type { CompletedBatch } from '#engine/log/validation/complete-batch.ts';
import { keepsCodec } from '#engine/log/validation/validate-batch.ts';
import { topicOf } from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchCodec } from '#engine/protocol/records/batch-view.ts';
import type { BatchJobs } from '#engine/replica/common/host.ts';
import { NodeTotal } from '#engine/threads/node-total.ts';
import { compression } from '#native/compression.ts';
import { BatchGroups } from './batch-groups.ts';
import { type BatchTask, type PackedOutcomes, packTasks, unpackOutcomes } from './batch-job.ts';
import { jobFile, type PoolOptions, poolOf } from './job-pool.ts';
import { JobScheduler } from './job-scheduler.ts';
import type { AssignPartitionsTask } from './jobs/assign-partitions.ts';
import type { CleaningCommand, CleanLogTask } from './jobs/clean-log.ts';
import type { PatternResult, PatternTask } from './patterns.ts';

/** The shared state with which a shard computes its share of the node's background threads. */
export interface NodeThreads {
  readonly count: number;
  readonly totals: SharedArrayBuffer;
  readonly shard: number;
  coresWithoutShard(): number;
}

/** Short tasks on separate threads, which are started when first needed and stop when idle. */
export class BackgroundPool implements BatchJobs, CleaningJobs {
  private readonly threads: NodeThreads;
  private readonly rate = new RateLimiter(
    systemClock,
    () => batchLimits.inlineCostPerSecond,
    batchLimits.inlineBurstMs,
  );
  private readonly logger: Logger;
  /** The shared state words of the log directories, by path. */
  private readonly directoryStates: ReadonlyMap<string, SharedArrayBuffer>;
  private readonly logLevel: CleanLogTask['logLevel'];
  private readonly pool: SharedPool;
  private readonly batches = new BatchGroups<BatchTask, CompletedBatch>(async (isSmall, tasks) => {
    const packed = await this.pool.run('./jobs/validate-deep.ts', () => packTasks(tasks()), isSmall);
    return unpackOutcomes(packed as PackedOutcomes);
  });
  /** A separate pool, so that long cleanings do not delay batch validation for producers. */
  private cleaners: Piscina | undefined;
  /** A separate pool, because a client's regular expression may be slow on many names. */
  private patterns: Piscina | undefined;
  /** A separate pool, so that expensive client schemas do not delay other topics. */
  private readonly payloads: SharedPool;

  constructor(
    logger: Logger,
    directoryStates: ReadonlyMap<string, SharedArrayBuffer>,
    logLevel: CleanLogTask['logLevel'],
    threads: NodeThreads = { count: 1, totals: NodeTotal.allocate(1), shard: 0, coresWithoutShard: () => 0 },
  ) {
    const { count, totals, shard } = threads;
    this.pool = new SharedPool(count, new NodeTotal(totals, 'batchJobs', shard));
    this.payloads = new SharedPool(count, new NodeTotal(totals, 'payloadJobs', shard), {
      resourceLimits: { maxOldGenerationSizeMb: payloadLimits.heapMb },
    });
    this.threads = threads;
    this.logger = logger;
    this.directoryStates = directoryStates;
    this.logLevel = logLevel;
  }

  /**
   * Each shard in use needs a core, and the node's other threads and the network need one. A background thread that
   * shares a core with them evicts their compression tables from the caches, which can halve the throughput. A pool of
   * one thread would be no faster than the shard.
   */
  get inlineRate(): RateLimiter | undefined {
    return this.threads.count > 1 && this.threads.coresWithoutShard() > 1 ? this.rate : undefined;
  }

  checkBatch(
    batch: Uint8Array,
    config: BatchTask['config'],
    nowMs: number,
    done: (outcome: CompletedBatch) => void,
    expectedBytes: number,
  ): void {
    const isSmall = expectedBytes <= batchLimits.smallJobBytes;
    // Posting a view clones its whole buffer, unless that is shared.
    const own = batch.buffer instanceof SharedArrayBuffer ? batch : new Uint8Array(batch);
    const task: BatchTask = { batch: own, config, nowMs };
    const checked = config.schemas?.ofPayloads
      ? this.payloads.run('./jobs/check-payloads.ts', () => task, isSmall)
      : this.batches.add(topicOf(config.topicPartition), task, expectedBytes, recompressionCost(task, expectedBytes));
    checked.then(
      (outcome) => done(outcome as CompletedBatch),
      (error: unknown) => {
        this.logger.error({ err: error }, 'background validation of a batch failed');
        done((error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY' ? tooLarge : failed);
      },
    );
  }

  tryPatterns(task: PatternTask): Promise<PatternResult> {
    this.patterns ??= poolOf(1);
    return this.patterns.run(task, { filename: jobFile('./jobs/try-patterns.ts') }) as Promise<PatternResult>;
  }

  assignPartitions(assignor: string, task: AssignmentTask): Promise<ReadonlyMap<string, AssignedPartitions>> {
    const job: AssignPartitionsTask = { assignor, task };
    return this.pool.run('./jobs/assign-partitions.ts', () => job) as Promise<ReadonlyMap<string, AssignedPartitions>>;
  }

  assignTasks(input: TaskAssignment): Promise<TaskTargets> {
    return this.pool.run('./jobs/assign-tasks.ts', () => input) as Promise<TaskTargets>;
  }

  clean(
    root: string,
    request: CleaningRequest,
    replace: (cleaned: CompactedSegment, respond: (verdict: ReplaceVerdict) => void) => void,
    done: (report: CleaningReport) => void,
  ): CleaningJob {
    const state = this.directoryStates.get(root) ?? new SharedArrayBuffer(4);
    const { port1: ours, port2: port } = new MessageChannel();
    const order = (message: CleaningCommand): void => ours.postMessage(message);
    ours.on('message', (cleaned: CompactedSegment) =>
      replace(cleaned, (verdict) => order({ kind: 'verdict', verdict })),
    );
    const ended = (report: CleaningReport): void => {
      ours.close();
      done(report);
    };
    this.cleaners ??= poolOf(cleanerLimits.maxThreads, { idleTimeout: cleanerLimits.threadIdleMs });
    const task: CleanLogTask = { root, state, request, port, logLevel: this.logLevel };
    this.cleaners.run(task, { filename: jobFile('./jobs/clean-log.ts'), transferList: [port] }).then(
      (report) => ended(report as CleaningReport),
      (error: unknown) => {
        this.logger.error({ err: error, log: request.directory }, 'log cleaning was interrupted');
        ended({ status: 'failed', detail: String(error), cleanedOffset: -1, bytesRead: 0, bytesWritten: 0 });
      },
    );
    return { stop: () => order({ kind: 'stop' }) };
  }

  async close(): Promise<void> {
    await this.pool.destroy();
    await this.cleaners?.destroy();
    await this.patterns?.destroy();
    await this.payloads.destroy();
  }
}

function recompressionCost({ batch, config }: BatchTask, recordBytes: number): number {
  if (keepsCodec(config, batchCodec(batch, 0))) return 0;
  return compression.costOf(config.targetCodec!, recordBytes, config.targetLevel);
}

/**
 * A shard's share of the node's threads. Each thread has its own Piscina, because a single pool would start all of them
 * for a short burst.
 */
class SharedPool {
  private readonly queue: JobScheduler;
  private readonly options: PoolOptions;
  private readonly threads: (Piscina | undefined)[] = [];
  private readonly filenames: Record<string, string> = {};
  private isDestroyed = false;

  constructor(nodeThreads: number, nodeJobs: NodeTotal, options: PoolOptions = {}) {
    this.queue = new JobScheduler(nodeThreads, nodeJobs, systemClock);
    this.options = options;
  }

  run(job: string, taskOf: () => object, isSmall = false): Promise<unknown> {
    this.filenames[job] ??= jobFile(job);
    return this.queue.run(isSmall, async (thread) => {
      // The other batches of the same request can still join the job.
      const task = await Promise.resolve().then(taskOf);
      if (this.isDestroyed) throw new Error('the broker is stopping');
      this.threads[thread] ??= poolOf(1, this.options);
      return await this.threads[thread].run(task, { filename: this.filenames[job] });
    });
  }

  async destroy(): Promise<void> {
    this.isDestroyed = true;
    await Promise.all(this.threads.map((thread) => thread?.destroy()));
  }
}

const failed: CompletedBatch = {
  replacement: null,
  status: 'rejected',
  batchBytes: 0,
  recordCount: 0,
  maxTimestampMs: -1,
  needsSeal: false,
  errorCode: errorCode.UNKNOWN_SERVER_ERROR,
  errorMessage: null,
  recordErrors: [],
  unknownSchema: null,
  reason: 'the background check failed',
};

const tooLarge: CompletedBatch = {
  ...failed,
  errorCode: errorCode.INVALID_RECORD,
  errorMessage: "validating the batch's records against their schemas needs too much memory",
};
