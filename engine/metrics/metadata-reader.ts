import type { NodeId, PartitionRow, TopicRow } from '../base/brands.ts';
import { partitionColumn, rowWords, topicColumn, topicFlag } from '../metadata/columns/layout.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import { decodeTopicConfig } from '../metadata/topic-config-bytes.ts';
import { rowWord } from '../ring/layout.ts';

export interface MeasuredTopic {
  readonly sequence: number;
  readonly name: string;
  readonly generation: number;
  /** Undefined if the topic has no value of its own. */
  readonly minInsyncReplicas: number | undefined;
  readonly retentionBytes: number | undefined;
}

export interface PartitionStats {
  topicRow: TopicRow;
  partition: number;
  leader: NodeId;
  replicas: number;
  /** How many of the replicas are being added by a reassignment. */
  adding: number;
  /** How many of those are not in sync. */
  pending: number;
  isReassigning: boolean;
  inSync: number;
  isReplica: boolean;
  /** Whether this node is in the ISR. */
  isInSync: boolean;
  isPreferred: boolean;
}

/** An upper bound on the replica count, because a row that is being reused may show any value. */
const maxReplicas = 1024;
const tries = 3;

/**
 * Reads the shared columns from a thread that the publisher does not wait for. A row's bytes may be reused at any time,
 * or be in a segment that this thread does not have yet. A read is therefore valid only if the row is unchanged
 * afterwards.
 */
export class MetadataReader {
  private readonly metadata: SharedMetadata;
  private readonly nodeId: NodeId;
  private readonly words = new Int32Array(rowWords);
  private readonly topicCache = new Map<TopicRow, MeasuredTopic>();
  private readonly facts: PartitionStats = {
    topicRow: -1,
    partition: -1,
    leader: -1,
    replicas: 0,
    adding: 0,
    pending: 0,
    isReassigning: false,
    inSync: 0,
    isReplica: false,
    isInSync: false,
    isPreferred: false,
  };

  constructor(metadata: SharedMetadata, nodeId: NodeId) {
    this.metadata = metadata;
    this.nodeId = nodeId;
  }

  /** The live topic in the row. Undefined: there is none, or the row keeps changing. */
  topic(row: TopicRow): MeasuredTopic | undefined {
    const { topics } = this.metadata;
    for (let attempt = 0; attempt < tries; attempt++) {
      if (!topics.isLive(row)) break;
      const known = this.topicCache.get(row);
      if (known !== undefined && known.sequence === topics.sequenceOf(row)) return known;
      const facts = this.readTopic(row);
      if (facts === undefined) continue;
      this.topicCache.set(row, facts);
      return facts;
    }
    this.topicCache.delete(row);
    return undefined;
  }

  /** Visits the live partitions, and returns how many were unreadable. `facts` is valid only during the callback. */
  forEachPartition(visit: (row: PartitionRow, facts: PartitionStats) => void): number {
    let unreadable = 0;
    this.metadata.partitions.forEachRow((row) => {
      for (let attempt = 0; attempt < tries; attempt++) {
        if (!this.readPartition(row)) continue;
        visit(row, this.facts);
        return;
      }
      unreadable++;
    });
    return unreadable;
  }

  private readTopic(row: TopicRow): MeasuredTopic | undefined {
    const { words } = this;
    const { topics, bytes } = this.metadata;
    if ((topics.read(row, words)[topicColumn.flags]! & topicFlag.live) === 0) return undefined;
    const nameRef = words[topicColumn.name]!;
    const configRef = words[topicColumn.config]!;
    if (!bytes.has(nameRef) || !bytes.has(configRef)) return undefined;
    const name = bytes.view(nameRef).slice();
    const config = bytes.view(configRef).slice();
    const sequence = words[rowWord.sequence]!;
    if (topics.sequenceOf(row) !== sequence) return undefined;
    const own = decodeTopicConfig(config);
    const numberOf = (key: string): number | undefined => (own.has(key) ? Number(own.get(key)) : undefined);
    return {
      sequence,
      name: String.fromCharCode(...name),
      generation: words[topicColumn.generation]!,
      minInsyncReplicas: numberOf('min.insync.replicas'),
      retentionBytes: numberOf('retention.bytes'),
    };
  }

  /** The list in shared memory. Its length is read only once, because the list may change meanwhile. */
  private nodesOf(ref: number): Int32Array {
    const { buffer, byteOffset, length } = this.metadata.bytes.view(ref);
    return new Int32Array(buffer, byteOffset, length >> 2);
  }

  private readPartition(row: PartitionRow): boolean {
    const { words, facts } = this;
    const { partitions, bytes } = this.metadata;
    if (partitions.read(row, words)[partitionColumn.live] !== 1) return false;
    const replicas = words[partitionColumn.replicas]!;
    const isr = words[partitionColumn.isr]!;
    const adding = words[partitionColumn.addingReplicas]!;
    const removing = words[partitionColumn.removingReplicas]!;
    if (!bytes.has(replicas) || !bytes.has(isr) || !bytes.has(adding) || !bytes.has(removing)) return false;
    facts.topicRow = words[partitionColumn.topicRow]!;
    facts.partition = words[partitionColumn.partition]!;
    facts.leader = words[partitionColumn.leader]!;
    const nodes = this.nodesOf(replicas);
    facts.replicas = nodes.length;
    facts.adding = this.nodesOf(adding).length;
    facts.isReassigning = facts.adding > 0 || this.nodesOf(removing).length > 0;
    const inSync = this.nodesOf(isr);
    facts.inSync = inSync.length;
    if (nodes.length > maxReplicas || inSync.length > maxReplicas) return false;
    facts.pending = facts.adding === 0 ? 0 : this.nodesOf(adding).filter((id) => !inSync.includes(id)).length;
    facts.isInSync = inSync.includes(this.nodeId);
    facts.isReplica = nodes.includes(this.nodeId);
    facts.isPreferred = nodes.length === 0 || nodes[0] === facts.leader;
    return partitions.sequenceOf(row) === words[rowWord.sequence];
  }
}
