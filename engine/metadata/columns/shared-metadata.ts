import { assert } from '../../base/assert.ts';
import type { PartitionRow, TopicRow } from '../../base/brands.ts';
import { tableLimits } from '../../base/limits.ts';
import { type BytesDescription, SharedBytes, SharedBytesWriter } from '../../ring/shared-bytes.ts';
import type { TableDescription } from '../../ring/shared-columns.ts';
import type { PartitionState } from '../image/partition-state.ts';
import { expansionRowWords, rowWords, runtimeRowWords } from './layout.ts';
import { appendRun, forEachRow } from './partition-rows.ts';
import { PartitionRuntime, PartitionRuntimeRows } from './partition-runtime.ts';
import { PartitionTable } from './partition-table.ts';
import { PartitionTableWriter } from './partition-writer.ts';
import { RequiredCapacity } from './required-capacity.ts';
import { SentExpansions } from './sent-expansions.ts';
import { ShardPlacement } from './shard-placement.ts';
import { SummaryTable } from './summary-table.ts';
import { createHeads, TopicDirectory } from './topic-directory.ts';
import { TopicDirectoryWriter, type TopicRowState } from './topic-writer.ts';

/** All shared columns, in a form that postMessage and workerData carry. */
export interface MetadataDescription {
  readonly heads: SharedArrayBuffer;
  readonly placement: SharedArrayBuffer;
  readonly topics: TableDescription;
  readonly partitions: TableDescription;
  readonly runtime: TableDescription;
  readonly expansions: TableDescription;
  readonly summaries: TableDescription;
  readonly bytes: BytesDescription;
}

/** A new segment, which every shard must acknowledge before anything in it is referenced. */
export interface SegmentMessage {
  readonly table: 'topics' | 'partitions' | 'runtime' | 'expansions' | 'summaries' | 'bytes';
  readonly index: number;
  readonly buffer: SharedArrayBuffer;
}

export interface MetadataSizes {
  readonly rowsPerSegment: number;
  readonly bytesSegmentBytes: number;
  readonly topicBuckets: number;
}

/** A thread's view of the shared metadata. A partition's owner may write `runtime`, `expansions` and `summaries`. */
export class SharedMetadata {
  readonly topics: TopicDirectory;
  readonly partitions: PartitionTable;
  readonly runtime: PartitionRuntime;
  readonly expansions: SentExpansions;
  readonly summaries: SummaryTable;
  readonly bytes: SharedBytes;
  readonly placement: ShardPlacement;

  constructor(description: MetadataDescription) {
    this.bytes = new SharedBytes(description.bytes);
    this.topics = new TopicDirectory(description.topics, description.heads, this.bytes);
    this.partitions = new PartitionTable(description.partitions, description.heads, this.bytes);
    this.runtime = new PartitionRuntime(description.runtime);
    this.expansions = new SentExpansions(description.expansions);
    this.summaries = new SummaryTable(description.summaries);
    this.placement = new ShardPlacement(description.placement, this.topics, this.partitions);
  }

  /** The caller must acknowledge the segment afterwards. It may already have been part of the description. */
  addSegment(message: SegmentMessage): void {
    this[message.table].addSegment(message.index, message.buffer);
  }
}

/**
 * The coordinator thread's writer. To publish an image:
 * 1. `reserve` the memory that it needs, and wait for every shard to acknowledge the returned segments.
 * 2. Write the rows, and send the delta with the image's offset.
 * 3. `reclaim` that offset once all shards have acknowledged it.
 *
 * Once there are readers, writing to unreserved memory violates an invariant: a reader that lacks a segment would miss
 * the rest of a hash chain.
 */
export class SharedMetadataWriter {
  readonly topics: TopicDirectoryWriter;
  readonly partitions: PartitionTableWriter;
  readonly bytes: SharedBytesWriter;
  readonly placement: ShardPlacement;
  private readonly placementBuffer: SharedArrayBuffer;
  private readonly runtimeRows: PartitionRuntimeRows;
  private readonly expansions: SentExpansions;
  private readonly summaries: SummaryTable;
  private readonly onSegment: (name: SegmentMessage['table']) => (index: number, buffer: SharedArrayBuffer) => void;
  private readonly heads: SharedArrayBuffer;
  private newSegments: SegmentMessage[] = [];
  private hasReaders = false;
  private reserving = false;

  constructor(sizes: MetadataSizes = tableLimits, homeShards = 1) {
    const table: TableDescription = { rowWords, rowsPerSegment: sizes.rowsPerSegment, segments: [] };
    const note = (name: SegmentMessage['table']) => (index: number, buffer: SharedArrayBuffer) => {
      assert(!this.hasReaders || this.reserving, 'shared metadata: written without having been reserved');
      this.newSegments.push({ table: name, index, buffer });
    };
    this.heads = createHeads(sizes.topicBuckets);
    this.bytes = new SharedBytesWriter(sizes.bytesSegmentBytes, note('bytes'));
    this.topics = new TopicDirectoryWriter(table, this.heads, this.bytes, note('topics'));
    this.partitions = new PartitionTableWriter(table, this.heads, this.bytes, note('partitions'));
    this.runtimeRows = new PartitionRuntimeRows({ ...table, rowWords: runtimeRowWords }, note('runtime'));
    this.expansions = new SentExpansions({ ...table, rowWords: expansionRowWords });
    this.summaries = new SummaryTable(table);
    this.onSegment = note;
    this.placementBuffer = ShardPlacement.allocate(homeShards);
    this.placement = new ShardPlacement(this.placementBuffer, this.topics, this.partitions);
    this.reserve(new RequiredCapacity());
  }

  /** Describes all existing segments for a new thread. */
  describe(): MetadataDescription {
    this.hasReaders = true;
    return {
      heads: this.heads,
      placement: this.placementBuffer,
      topics: this.topics.describe(),
      partitions: this.partitions.describe(),
      runtime: this.runtimeRows.describe(),
      expansions: this.expansions.table.describe(),
      summaries: this.summaries.table.describe(),
      bytes: this.bytes.describe(),
    };
  }

  /**
   * Reserves the memory for an image. Every shard must acknowledge the returned segments before the image is written.
   */
  reserve(needs: RequiredCapacity): readonly SegmentMessage[] {
    this.reserving = true;
    this.topics.reserve(needs.topics);
    this.reservePartitions(needs.partitions);
    this.bytes.reserve(needs.entries);
    this.reserving = false;
    const segments = this.newSegments;
    this.newSegments = [];
    return segments;
  }

  /** Writes the partition rows first, and the topic row last. */
  createTopic(topic: TopicRowState, partitions: readonly PartitionState[]): TopicRow {
    const topicRow = this.topics.nextRow();
    const runs = this.createPartitions(topicRow, this.topics.nextGeneration(topicRow), 0, partitions);
    return this.topics.create(topic, runs, partitions.length);
  }

  /** CreatePartitions. */
  addPartitions(topicRow: TopicRow, added: readonly PartitionState[], offset: number): void {
    const first = this.topics.partitionCountOf(topicRow);
    const runs = [...this.topics.runsOf(topicRow)];
    const more = this.createPartitions(topicRow, this.topics.generationOf(topicRow), first, added);
    for (let i = 0; i < more.length; i += 2) appendRun(runs, more[i], more[i + 1]);
    this.topics.setPartitions(topicRow, runs, first + added.length, offset);
  }

  updatePartition(row: PartitionRow, state: PartitionState, offset: number): void {
    this.partitions.update(row, state, offset);
  }

  setConfig(topicRow: TopicRow, config: Uint8Array, offset: number): void {
    this.topics.setConfig(topicRow, config, offset);
  }

  /** Removes a topic as of the image at `offset`. Its rows stay readable until `reclaim(offset)`. */
  removeTopic(topicRow: TopicRow, offset: number): void {
    const runs = this.topics.runsOf(topicRow);
    const count = this.topics.partitionCountOf(topicRow);
    this.topics.remove(topicRow, offset);
    this.partitions.remove(runs, count, offset);
  }

  /** Frees what the image at `acknowledged` removed, once every shard has acknowledged it. */
  reclaim(acknowledged: number): void {
    this.topics.reclaim(acknowledged);
    this.partitions.reclaim(acknowledged);
    this.bytes.reclaim(acknowledged);
  }

  private reservePartitions(count: number): void {
    const rows = this.partitions.reserve(count);
    this.runtimeRows.reserve(rows);
    for (const name of ['expansions', 'summaries'] as const) {
      const { table } = this[name];
      while (rows > table.capacity) {
        const { index, buffer } = table.grow();
        this.onSegment(name)(index, buffer);
      }
    }
  }

  private createPartitions(
    topicRow: TopicRow,
    generation: number,
    first: number,
    states: readonly PartitionState[],
  ): readonly number[] {
    this.reservePartitions(states.length);
    const used = this.partitions.rows;
    const runs = this.partitions.allocate(first, states.length);
    // New memory already means "no log", and takes no space until it is written.
    forEachRow(runs, first + states.length, (_partition, row) => {
      if (row >= used) return;
      this.runtimeRows.clear(row);
      this.expansions.clear(row);
      this.summaries.clear(row);
    });
    this.partitions.create(runs, topicRow, generation, first, states);
    return runs;
  }
}
