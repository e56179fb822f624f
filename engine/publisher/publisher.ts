import { assert } from '../base/assert.ts';
import type { NodeId, Offset, ThreadIndex } from '../base/brands.ts';
import type { SegmentMessage, SharedMetadataWriter } from '../metadata/columns/shared-metadata.ts';
import type { PublisherMessage, ShardDelta } from '../metadata/delta.ts';
import type { MetadataImage } from '../metadata/image/metadata-image.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { ColumnPublisher } from './publisher-columns.ts';
import { additionalPartitionDeltas, type DeltaParts, fullDeltas, incrementalDeltas } from './publisher-deltas.ts';
import { ReusedNames, splitAtReusedNames } from './reused-names.ts';
import { WholeImage } from './whole-image.ts';

export interface PublisherOptions {
  readonly image: MetadataImage;
  readonly shared: SharedMetadataWriter;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Finalized level of kraft.version, which is stored by the quorum and not in the image. */
  kraftVersion(): number;
  /** Messages to one shard arrive in order. */
  send(shard: ThreadIndex, message: PublisherMessage): void;
  /** Asked before changes are published. False: these changes and all later ones wait until `resume` is called. */
  mayPublish?(changes: ImageChanges, resume: () => void): boolean;
  /** All shards have applied the image up to and including `imageOffset`. Offsets rise. */
  published(imageOffset: Offset): void;
  /** Runs an action in a later turn; absent if everything may be published in one turn. */
  defer?(run: () => void): void;
}

/** Changes of more partitions than this are published in a turn of their own. */
const partitionsAtOnce = 1000;

type Job =
  { readonly kind: 'all'; readonly whole: WholeImage } | { readonly kind: 'changes'; readonly changes: ImageChanges };

/**
 * Passes the committed image to the shards: first the rows in the shared columns, then a delta to each shard. New
 * segments of the columns are sent and acknowledged before a row in them is written. Memory that the image freed is
 * used again only when every shard has acknowledged the image that freed it, and so is the name of a deleted topic.
 */
export class Publisher {
  readonly #options: PublisherOptions;
  readonly #columns: ColumnPublisher;
  readonly #reusedNames = new ReusedNames();
  /** Null until `start`. */
  #jobs: Job[] | null = null;
  /** Set while the next change is blocked, or the next part of the image is deferred to a later turn. */
  #isHeld = false;
  /** Set while the next change waits for the shards to remove a topic whose name it reuses. */
  #awaitsRemoval = false;
  #isPaused = false;
  /** How many of the jobs are the changes of a snapshot. */
  #snapshotCount = 0;
  #whenPaused: (() => void) | undefined;
  #segmentsNumber = 0;
  /** Shards that have not acknowledged the last segments yet. */
  readonly #segmentsAwaited = new Set<ThreadIndex>();
  readonly #acknowledged: Offset[];
  #sentKraftVersion = -1;
  #sentOffset: Offset = -1;
  /** The shards have a full delta, but perhaps not all partitions yet. */
  #hasStarted = false;
  #publishedOffset: Offset = -1;

  constructor(options: PublisherOptions) {
    this.#options = options;
    const { image, shared, nodeId } = options;
    this.#columns = new ColumnPublisher(image, shared, nodeId, () => this.#acknowledged.length);
    this.#acknowledged = new Array<Offset>(shared.placement.homeShards).fill(-1);
  }

  /** The image offset that all shards have applied, -1 for none. */
  get publishedOffset(): Offset {
    return this.#publishedOffset;
  }

  /** The shards have started: publishes the whole committed image to them. */
  start(): void {
    assert(this.#jobs === null, 'publisher: started twice');
    this.#jobs = [{ kind: 'all', whole: new WholeImage(this.#options.image.committed) }];
    this.#pump();
  }

  /** The committed image changed. */
  publish(changes: ImageChanges): void {
    // Before the start there is nothing to queue: `start` publishes the whole image.
    if (this.#jobs === null) return;
    this.#jobs.push({ kind: 'changes', changes });
    if (changes.isFromSnapshot) this.#snapshotCount++;
    let partitions = 0;
    for (const indexes of changes.changedPartitions.values()) partitions += indexes.size;
    if (partitions > partitionsAtOnce && !this.#isHeld) this.#yieldTurn();
    this.#pump();
  }

  /** A shard has added the segments of the message. */
  acknowledgeSegments(shard: ThreadIndex, number: number): void {
    if (number !== this.#segmentsNumber) return;
    this.#segmentsAwaited.delete(shard);
    this.#pump();
  }

  /** A shard has applied a delta. */
  acknowledge(shard: ThreadIndex, imageOffset: Offset): void {
    if (imageOffset > this.#acknowledged[shard]) this.#acknowledged[shard] = imageOffset;
    const all = Math.min(...this.#acknowledged);
    if (all > this.#publishedOffset) {
      this.#publishedOffset = all;
      this.#options.shared.reclaim(all);
      this.#options.published(all);
    }
    this.#notifyIfPaused();
    if (!this.#awaitsRemoval) return;
    this.#awaitsRemoval = false;
    this.#pump();
  }

  /** Publishes nothing until `resume`. Calls `paused` when all shards have applied what was published before. */
  pause(paused: () => void): void {
    assert(!this.#isPaused && this.#publishedOffset >= 0, 'publisher: paused twice, or before the first image');
    this.#isPaused = true;
    this.#whenPaused = paused;
    this.#notifyIfPaused();
  }

  resume(): void {
    this.#isPaused = false;
    this.#pump();
  }

  #notifyIfPaused(): void {
    const paused = this.#whenPaused;
    if (paused === undefined || Math.min(...this.#acknowledged) < this.#sentOffset) return;
    this.#whenPaused = undefined;
    paused();
  }

  /**
   * Sends the full state to a restarted or newly added shard, which already has the current shared columns. Once it has
   * applied that, its predecessor's outstanding deltas count as acknowledged.
   */
  shardRestarted(shard: ThreadIndex): void {
    assert(shard <= this.#acknowledged.length, 'publisher: shards are added in order');
    this.#acknowledged[shard] = -1;
    this.#segmentsAwaited.delete(shard);
    if (this.#hasStarted) {
      this.#send(shard, fullDeltas(this.#parts(), this.#columns.allRows(), this.#sentOffset)[shard]);
    }
    this.#pump();
  }

  #pump(): void {
    while (this.#jobs !== null && this.#jobs.length > 0 && this.#segmentsAwaited.size === 0 && !this.#isHeld) {
      if (this.#isPaused || this.#awaitsRemoval) return;
      const job = this.#nextJob(this.#jobs);
      if (job.kind === 'changes' && !this.#mayPublish(job.changes)) return;
      // Computed again after every wait: the image may have changed, and the current one is written.
      const needs =
        job.kind === 'all' ? this.#columns.capacityForTopics(job.whole.next()) : this.#columns.capacityFor(job.changes);
      if (this.#sendSegments(this.#options.shared.reserve(needs))) return;
      const deltas = job.kind === 'all' ? this.#publishPart(job.whole) : this.#publishChanges(job.changes);
      if (job.kind === 'changes' || job.whole.isDone) this.#jobs.shift();
      else this.#yieldTurn();
      for (const [shard, delta] of deltas.entries()) this.#send(shard, delta);
    }
  }

  #nextJob(jobs: Job[]): Job {
    const steps = jobs[0].kind === 'changes' ? splitAtReusedNames(jobs[0].changes, this.#sentOffset) : null;
    if (steps !== null) jobs.splice(0, 1, ...steps.map((changes): Job => ({ kind: 'changes', changes })));
    return jobs[0];
  }

  /** Lets other work of the thread run first. */
  #yieldTurn(): void {
    const { defer } = this.#options;
    if (defer === undefined) return;
    this.#isHeld = true;
    defer(() => {
      this.#isHeld = false;
      this.#pump();
    });
  }

  #mayPublish(changes: ImageChanges): boolean {
    this.#reusedNames.applied(this.#publishedOffset);
    this.#awaitsRemoval = this.#reusedNames.mustWait(changes);
    if (this.#awaitsRemoval) return false;
    const resume = (): void => {
      this.#isHeld = false;
      this.#pump();
    };
    this.#isHeld = this.#options.mayPublish?.(changes, resume) === false;
    return !this.#isHeld;
  }

  /** Only the last part has the image's offset, so its acknowledgement stands for all parts. */
  #publishPart(whole: WholeImage): ShardDelta[] {
    const rows = this.#columns.create(whole.next());
    whole.advance();
    if (whole.isDone) this.#sentOffset = whole.offset;
    if (this.#hasStarted) return additionalPartitionDeltas(this.#options.image.committed, rows, this.#sentOffset);
    this.#hasStarted = true;
    return fullDeltas(this.#parts(), rows, this.#sentOffset);
  }

  #publishChanges(changes: ImageChanges): ShardDelta[] {
    const written = this.#columns.write(changes, this.#snapshotCount > 0);
    if (changes.isFromSnapshot) this.#snapshotCount--;
    this.#sentOffset = changes.imageOffset;
    this.#reusedNames.sent(changes);
    return incrementalDeltas(this.#parts(), written, changes);
  }

  #parts(): DeltaParts {
    const { image, nodeId, clusterId } = this.#options;
    const kraftVersion = this.#options.kraftVersion();
    const kraftVersionChanged = kraftVersion !== this.#sentKraftVersion;
    this.#sentKraftVersion = kraftVersion;
    const { committed, deletedTopicIds } = image;
    return { image: committed, deletedTopicIds, nodeId, clusterId, kraftVersion, kraftVersionChanged };
  }

  /** Returns whether any segments were sent. */
  #sendSegments(segments: readonly SegmentMessage[]): boolean {
    if (segments.length === 0) return false;
    const number = ++this.#segmentsNumber;
    for (let shard = 0; shard < this.#acknowledged.length; shard++) {
      this.#segmentsAwaited.add(shard);
      this.#options.send(shard, { kind: 'segments', number, segments });
    }
    return true;
  }

  #send(shard: ThreadIndex, delta: ShardDelta): void {
    this.#options.send(shard, { kind: 'delta', delta });
  }
}
