import { InvariantError } from '../../base/assert.ts';
import type { Uuid } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { isDurable, type LogConfig } from '../../base/log-config.ts';
import { neverCompacted } from '../../protocol/compaction-state.ts';
import { inOrder, TaskQueue } from '../common/continuation.ts';
import { closedError, type Finished, LogError, type LogFailure, violationOf } from '../common/log-error.ts';
import { LeaderEpochs } from '../epochs/leader-epochs.ts';
import { DelayFile } from '../files/delay-file.ts';
import { partitionDirectoryName } from '../files/file-names.ts';
import { PartitionFiles } from '../files/partition-files.ts';
import { JournalId } from '../journal/journal-id.ts';
import { ManifestFile } from '../manifest/manifest-file.ts';
import { ProducerSnapshots } from '../producers/producer-snapshots.ts';
import { ProducerState } from '../producers/producer-state.ts';
import { LoadedIndexes } from '../segments/loaded-indexes.ts';
import { ResumePositions } from '../segments/resume-positions.ts';
import type { Segment } from '../segments/segment.ts';
import { LogTail } from '../tail/log-tail.ts';
import { positionsOnly, TailCache } from '../tail/tail-cache.ts';
import { CompactionFile } from './compaction-checkpoint.ts';
import { violatedInvariant } from './invariants.ts';
import { LogActivity } from './log-activity.ts';
import { LogEnd } from './log-end.ts';
import type { LogEnvironment } from './log-environment.ts';
import { newOffsets } from './log-offsets.ts';
import { Maintenance } from './maintenance.ts';
import { TrustedRecords } from './trusted-records.ts';

/** Where a log is, and what it belongs to. */
export interface LogPlace {
  readonly disk: Disk;
  readonly environment: LogEnvironment;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  readonly config: LogConfig;
  /** The name of the log's directory, `topic-N` by default. */
  readonly directory?: string;
  /** The metadata log, whose start offset is on disk in the name of a snapshot. */
  readonly startsAtSnapshot?: boolean;
}

/**
 * - loading: its files are being read and recovered.
 * - changing: a truncation or another exclusive operation runs, or has failed. Only the offsets are reliable.
 */
export type LogPhase = 'loading' | 'open' | 'changing' | 'closed';

/** What the log's owner learns at once, because it would otherwise publish wrong offsets. */
export interface LogObserver {
  /** Called before the log start offset advances or its leader epoch changes, which retention reports only later. */
  beforeStartChange(): void;
  invariantViolated(): void;
}

/**
 * One partition's log in memory, as the owners of its parts. Other modules get it as `LogState`, so they change it only
 * through the operations of those owners.
 */
class State {
  readonly environment: LogEnvironment;
  readonly topic: string;
  readonly partition: number;
  readonly startsAtSnapshot: boolean;
  config: LogConfig;
  phase: LogPhase = 'loading';
  /** Why the log can no longer be written to. */
  failure: LogFailure | null = null;
  observer: LogObserver | undefined = undefined;

  readonly offsets = newOffsets();
  readonly end: Readonly<LogEnd> = new LogEnd();
  readonly activity: Readonly<LogActivity>;
  readonly maintenance: Readonly<Maintenance> = new Maintenance();
  readonly snapshots: Readonly<ProducerSnapshots> = new ProducerSnapshots();
  readonly files: Readonly<PartitionFiles>;
  readonly manifest: Readonly<ManifestFile>;
  readonly journalId: JournalId;
  readonly compaction: CompactionFile;
  readonly delayFile: DelayFile;
  readonly epochs: Readonly<LeaderEpochs> = new LeaderEpochs();
  producers: Readonly<ProducerState>;

  /** By ascending base offset; the last one is active. Empty until the first append. */
  segments: readonly Segment[] = [];
  readonly positions = new ResumePositions();
  readonly trusted = new TrustedRecords();
  readonly tail: LogTail;
  readonly loadedIndexes: LoadedIndexes;
  /** While producers are replayed, the open transactions are unknown, so the last stable offset stays at this one. */
  heldStableOffset = Number.POSITIVE_INFINITY;

  /** Held by a write in flight, and by everything that changes the list of segments, except for beginning a new one. */
  readonly writes = new TaskQueue();
  /** Held by a flush, and by everything that removes files. If both are needed, `writes` is taken first. */
  readonly flushes = new TaskQueue();

  constructor({ disk, environment, topic, partition, topicId, config, directory, startsAtSnapshot }: LogPlace) {
    this.environment = environment;
    this.topic = topic;
    this.partition = partition;
    this.startsAtSnapshot = startsAtSnapshot ?? false;
    this.config = config;
    this.files = new PartitionFiles(disk, directory ?? partitionDirectoryName(topic, partition), topicId);
    this.manifest = new ManifestFile(this, environment.clock.wallMs());
    this.journalId = new JournalId(this.files, this.manifest);
    this.compaction = new CompactionFile(this.files, neverCompacted);
    this.delayFile = new DelayFile(this.files, false);
    this.producers = new ProducerState(logLimits.producersPerPartition, environment.producerBudget);
    this.loadedIndexes = environment.loadedIndexes ?? new LoadedIndexes();
    this.tail = new LogTail(environment.tailCache ?? new TailCache(positionsOnly, environment.clock));
    this.activity = new LogActivity(environment.clock.wallMs());
  }

  get disk(): Disk {
    return this.files.disk;
  }

  get directory(): string {
    return this.files.directory;
  }

  get isClosed(): boolean {
    return this.phase === 'closed';
  }

  get activeSegment(): Segment | null {
    const count = this.segments.length;
    return count === 0 ? null : this.segments[count - 1];
  }

  /** The size of all segments' `.log` files. */
  get sizeBytes(): number {
    let bytes = 0;
    for (let index = 0; index < this.segments.length; index++) bytes += this.segments[index].sizeBytes;
    return bytes;
  }

  /** The records below this offset may be acknowledged and committed, as far as this replica is concerned. */
  get committableOffset(): number {
    const awaitsFlush = isDurable(this.config) || this.manifest.durability !== 'cached';
    return awaitsFlush ? this.offsets.flushedOffset : this.offsets.logEndOffset;
  }

  /** First offset that may be read from disk. */
  get localLogStartOffset(): number {
    if (!this.config.isTiered || this.segments.length === 0) return this.offsets.logStartOffset;
    return Math.max(this.offsets.logStartOffset, this.segments[0].baseOffset);
  }

  /** Whether segments may be replaced by cleaned ones now. Compaction would hide missing records among its gaps. */
  get mayBeCleaned(): boolean {
    const { corruption, isCleaningPaused } = this.maintenance;
    if (corruption?.isEmpty === false) return false;
    return this.config.cleanupCompact && !isCleaningPaused && !this.isClosed && this.failure === null;
  }

  /**
   * The offset from which the log is verified after a crash. It is the start of the first segment that was not flushed
   * together with its indexes, even if its records are durable: the indexes of the active segment are flushed when it
   * is sealed.
   */
  get recoveryPoint(): number {
    const { flushedOffset } = this.offsets;
    const at = this.segments.findIndex((segment) => !segment.isFlushed);
    if (at < 0 || this.segments[at].baseOffset >= flushedOffset) return flushedOffset;
    return Math.min(flushedOffset, this.segments[at + 1]?.baseOffset ?? flushedOffset) - 1;
  }

  /**
   * The first offset of the oldest transaction with no marker below the high watermark, or the log start offset if that
   * is higher. Without such a transaction, it is the high watermark.
   */
  get lastStableOffset(): number {
    const unstable = this.producers.firstUnstableOffset;
    const highest = Math.min(this.offsets.highWatermark, this.heldStableOffset);
    return unstable >= 0 ? Math.min(Math.max(unstable, this.offsets.logStartOffset), highest) : highest;
  }

  /**
   * Checks the invariants, and returns why the log must not be written to, if anything. Every operation calls it when it
   * has changed the log, and again before it writes, so that a wrong state never reaches the disk or a client.
   */
  check(): LogFailure | null {
    if (this.failure !== null || this.phase === 'loading' || this.isClosed) return this.failure;
    const isTest = this.environment.checksAllInvariants === true;
    const relation = violatedInvariant(this, isTest);
    if (relation === null) return null;
    const message = `the log ${this.directory} violates an invariant: ${relation}`;
    if (isTest) throw new InvariantError(`${message}: ${JSON.stringify(this.offsets)}`);
    this.environment.logger.error({ log: this.directory, relation, ...this.offsets }, violationMessage);
    this.fail(new LogError('invariant', message));
    this.observer?.invariantViolated();
    return this.failure;
  }

  /** Like `check`, for work that goes on after a failed write, such as a truncation or a close. */
  violation(): LogError | null {
    return violationOf(this.check());
  }

  /** A closed log stays closed, also when the exclusive operation that has closed it ends. */
  enter(phase: LogPhase): void {
    if (!this.isClosed) this.phase = phase;
    this.check();
  }

  fail(error: LogFailure): void {
    this.failure ??= error;
  }

  configure(config: LogConfig): void {
    this.config = config;
  }

  /** A log that comes from another shard or directory was checked before it had this observer. */
  observe(observer: LogObserver): void {
    this.observer = observer;
    if (violationOf(this.failure) !== null) observer.invariantViolated();
  }

  /** A future log shares the producers of the log that it replaces, which expires some of them until the switch. */
  shareProducers(producers: Readonly<ProducerState>): void {
    this.producers = producers;
  }

  /** Like `Array.splice`. */
  replaceSegments(first: number, count: number, ...added: Segment[]): Segment[] {
    return (this.segments as Segment[]).splice(first, count, ...added);
  }

  noteAppend(bytes: number): void {
    this.end.noteChange();
    this.activity.countAppend(bytes);
  }

  /** Segments are removed or replaced while appends can continue. */
  noteRemoval(): void {
    this.end.noteChange();
    this.activity.countRemoval();
  }

  /**
   * Runs steps that replay the producers. A read_committed consumer would otherwise pass an open transaction that the
   * replay has not reached yet.
   */
  holdStableOffset(steps: readonly ((next: Finished) => void)[], done: Finished): void {
    this.heldStableOffset = this.lastStableOffset;
    inOrder(steps, (error) => {
      this.heldStableOffset = Number.POSITIVE_INFINITY;
      done(error);
    });
  }

  /** Runs a task that writes a small file. A closed log may have a successor in its directory, and writes nothing. */
  whileOpen(task: (finish: Finished) => void, done: Finished): void {
    this.flushes.runUntilDone((finish) => {
      const refusal = this.isClosed ? closedError(this.directory) : this.violation();
      return refusal === null ? task(finish) : finish(refusal);
    }, done);
  }

  /** Called when batches have moved or changed in their files, or the files are closed. */
  forgetPositions(): void {
    this.positions.clear();
    this.tail.clear();
  }

  /** See `LogEnvironment.suspectLog`. */
  suspect(offset: number): void {
    this.environment.suspectLog?.(this, offset);
  }

  /** Logs a failed read that no caller learns of, and starts the repair. */
  reportDamage(offset: number, error: LogFailure): void {
    this.environment.logger.warn({ log: this.directory, reason: error.message }, 'a part of a log cannot be read');
    this.suspect(offset);
  }
}

const violationMessage =
  'a log violates an invariant, and is offline until the broker restarts; please report this bug';

export type LogState = Readonly<State>;

export const newLogState = (place: LogPlace): LogState => new State(place);
