import type { Uuid } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum, Compression } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { isDurable, type LogConfig } from '../../base/log-config.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { TaskQueue } from '../common/continuation.ts';
import type { LogFailure } from '../common/log-error.ts';
import { LeaderEpochs } from '../epochs/leader-epochs.ts';
import type { DurableMarker } from '../evidence/durable-marker.ts';
import type { ExpectedEnd } from '../evidence/expected-end.ts';
import type { RecoveredStray } from '../evidence/recovered-strays.ts';
import { noUncleanEpochs, type UncleanEpochs } from '../evidence/unclean-epochs.ts';
import type { Journal } from '../journal/journal.ts';
import type { ProducerBudget } from '../producers/producer-budget.ts';
import type { ProducerSnapshotEncoder } from '../producers/producer-snapshot.ts';
import { ProducerState } from '../producers/producer-state.ts';
import type { CorruptRanges } from '../segments/corrupt-ranges.ts';
import { LoadedIndexes } from '../segments/loaded-indexes.ts';
import { ResumePositions } from '../segments/resume-positions.ts';
import type { Segment } from '../segments/segment.ts';
import { LogTail } from '../tail/log-tail.ts';
import { positionsOnly, TailCache } from '../tail/tail-cache.ts';
import { type CompactionCheckpoint, emptyCheckpoint } from './compaction-checkpoint.ts';

/** What a log needs from its environment; one object serves all logs of a thread. */
export interface LogEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly logger: Logger;
  /** Shared by all logs of the thread; if absent, each log has its own. */
  readonly loadedIndexes?: LoadedIndexes;
  readonly tailCache?: TailCache;
  readonly producerBudget?: ProducerBudget;
  /** The thread's journal in the log directory with this root, if it has one yet. */
  readonly journalOf?: (root: string) => Journal | null;
  /** Called with the time that a flush took. */
  readonly flushed?: (ms: number) => void;
  /** Requests verification and repair of the segment that contains `offset`, or of the whole log for -1. */
  readonly suspectLog?: (log: { readonly topic: string; readonly partition: number }, offset: number) => void;
}

/** A cleaning of the log, for operations that must not run concurrently with one. */
export interface ActiveCleaning {
  /** Asks the cleaning to end soon. */
  stop(): void;
  /** Callbacks for the end of the cleaning. */
  readonly whenEnded: (() => void)[];
}

/** A retention run, which appends may have to wait for. */
export interface ActiveRetention {
  /** The log end offset when retention was requested. */
  readonly fromOffset: number;
  /** Callbacks for the end of retention. */
  readonly whenEnded: (() => void)[];
}

export interface PendingSnapshot {
  readonly endOffset: number;
  readonly producers: ProducerSnapshotEncoder;
}

/** The mutable state of one partition's log, shared by the modules that operate on it. */
export class LogState {
  disk: Disk;
  readonly environment: LogEnvironment;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  /** Path of the partition's directory in its log directory. It changes when a future log becomes the current one. */
  directory: string;
  config: LogConfig;

  /** By ascending base offset; the last one is active. Empty until the first append. */
  segments: Segment[] = [];
  epochs = new LeaderEpochs();
  producers: ProducerState;
  readonly positions = new ResumePositions();
  readonly tail: LogTail;
  readonly loadedIndexes: LoadedIndexes;

  /** First offset that may be read, from disk or from the tier. */
  logStartOffset = 0;
  /** Called before the log start offset advances or its leader epoch changes, which retention reports only later. */
  beforeStartChange: (() => void) | undefined = undefined;
  /** The highest offset safely in tiered storage; -1 if there is none or it is not yet known. Not persisted. */
  highestTieredOffset = -1;
  /** The offset after the last written batch, up to which readers can read. */
  logEndOffset = 0;
  /** The offset after the last staged batch, which the next batch gets. */
  stagedEndOffset = 0;
  /** Set by the replica layer; limits the last stable offset. */
  highWatermark = 0;
  /** All records below are durable, in their segments or in a journal. */
  flushedOffset = 0;
  /** Records below this offset were compacted, as far as required; 0 if none were. */
  cleanedOffset = 0;
  /** What `compaction-checkpoint` holds. */
  compaction: CompactionCheckpoint = emptyCheckpoint;
  /**
   * Set by the replica layer to protect delayed records: retention and compaction do not touch the log from this offset
   * on.
   */
  keptOffset = Number.POSITIVE_INFINITY;
  /** Whether the directory had a delayed records checkpoint when the log was opened. */
  hadDelayFile = false;
  /** The number that the log's journal entries get; null unless `journal.id` was stored since the log was opened. */
  journalId: number | null = null;
  /** Whether journals may have entries that would be replayed into this log. */
  hasJournalIdFile = false;
  durableMarker: DurableMarker = 'absent';
  /** The cleaning that is in progress. */
  cleaning: ActiveCleaning | null = null;
  /** The number of operations that have paused cleaning. */
  cleaningPauseCount = 0;
  /** How many repairs are in progress. */
  repairCount = 0;
  /** Null unless a verification has found corruption. */
  corruption: CorruptRanges | null = null;
  /** Null unless committed records may be missing from the end of the log. */
  expectedEnd: ExpectedEnd | null = null;
  /** Recovery has removed a corrupt or incomplete batch from the end of the log. */
  hadBrokenEnd = false;
  uncleanEpochs: UncleanEpochs = noUncleanEpochs;
  recoveredStrays: readonly RecoveredStray[] = [];
  /** The wall-clock time of the last flush. */
  lastFlushMs: number;
  /** Bytes that this process has appended. */
  appendedBytes = 0;
  /** How often segments were removed or replaced while appends could continue. */
  removalCount = 0;
  /** Why retention last deleted segments. */
  deletionReason = '';

  /** The retention run that is queued or in progress. */
  retention: ActiveRetention | null = null;

  isDirectoryMade = false;
  /** See `OpenLogOptions`. */
  startsAtSnapshot = false;
  /** Set if `partition.metadata` records that this node created the log and has never compacted it. */
  hasNoGaps = false;
  /** Files were created, renamed or removed since the directory was last made durable. */
  areNamesDirty = false;
  isClosed = false;
  /** Why the log can no longer be written to. */
  failure: LogFailure | null = null;
  /** End offsets of the snapshot files, ascending. */
  snapshotOffsets: number[] = [];
  /** Snapshots taken when a new segment began, and not written yet. */
  pendingSnapshots: PendingSnapshot[] = [];

  /** Held by a write in flight, and by everything that changes the list of segments, except for beginning a new one. */
  readonly writes = new TaskQueue();
  /** Held by a flush, and by everything that removes files. If both are needed, `writes` is taken first. */
  readonly flushes = new TaskQueue();

  constructor(
    disk: Disk,
    environment: LogEnvironment,
    topic: string,
    partition: number,
    topicId: Uuid,
    directory: string,
    config: LogConfig,
    maxProducers: number,
  ) {
    this.disk = disk;
    this.environment = environment;
    this.topic = topic;
    this.partition = partition;
    this.topicId = topicId;
    this.directory = directory;
    this.config = config;
    this.producers = new ProducerState(maxProducers, environment.producerBudget);
    this.loadedIndexes = environment.loadedIndexes ?? new LoadedIndexes();
    this.tail = new LogTail(environment.tailCache ?? new TailCache(positionsOnly, environment.clock));
    this.lastFlushMs = environment.clock.wallMs();
  }

  get activeSegment(): Segment | null {
    const count = this.segments.length;
    return count === 0 ? null : this.segments[count - 1];
  }

  /** The records below this offset may be acknowledged and committed, as far as this replica is concerned. */
  get committableOffset(): number {
    return isDurable(this.config) || this.durableMarker !== 'absent' ? this.flushedOffset : this.logEndOffset;
  }

  /** First offset that may be read from disk. */
  get localLogStartOffset(): number {
    if (!this.config.isTiered || this.segments.length === 0) return this.logStartOffset;
    return Math.max(this.logStartOffset, this.segments[0].baseOffset);
  }

  /** Whether producers append faster than retention can delete. Appends then wait for retention (backpressure). */
  get outrunsRetention(): boolean {
    if (this.retention === null) return false;
    const oldest = this.segments.at(-logLimits.segmentsPerRetention);
    return oldest !== undefined && oldest.baseOffset >= this.retention.fromOffset;
  }

  /** Whether segments may be replaced by cleaned ones now. Compaction would hide missing records among its gaps. */
  get mayBeCleaned(): boolean {
    if (this.corruption?.isEmpty === false) return false;
    return this.config.cleanupCompact && this.cleaningPauseCount === 0 && !this.isClosed && this.failure === null;
  }

  /**
   * The offset from which the log is verified after a crash. It is the start of the first segment that was not flushed
   * together with its indexes, even if its records are durable: the indexes of the active segment are flushed when it
   * is sealed.
   */
  get recoveryPoint(): number {
    const at = this.segments.findIndex((segment) => !segment.isFlushed);
    if (at < 0 || this.segments[at].baseOffset >= this.flushedOffset) return this.flushedOffset;
    const endOffset = this.segments[at + 1]?.baseOffset ?? this.flushedOffset;
    return Math.min(this.flushedOffset, endOffset) - 1;
  }

  /**
   * While the log is being truncated, its open transactions are unknown, so the last stable offset is capped at this
   * offset.
   */
  heldStableOffset = Number.POSITIVE_INFINITY;

  /**
   * The first offset of the oldest transaction with no marker below the high watermark, or the log start offset if that
   * is higher. Without such a transaction, it is the high watermark.
   */
  get lastStableOffset(): number {
    const unstable = this.producers.firstUnstableOffset;
    const highest = Math.min(this.highWatermark, this.heldStableOffset);
    return unstable >= 0 ? Math.min(Math.max(unstable, this.logStartOffset), highest) : highest;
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

  path(name: string): string {
    return `${this.directory}/${name}`;
  }
}
