import type { NodeId, Offset, TopicRow } from '../../base/brands.ts';
import type { GroupTopic, GroupTopics } from '../../groups/consumer/group-topics.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';
import type { ClusterView } from '../../metadata/delta.ts';

interface CachedTopic {
  /** The version in which the topic was last checked. */
  version: Offset;
  readonly topic: GroupTopic;
  /** The racks of each partition. Equal lists are the same object. */
  readonly racks: readonly Racks[];
}

/** The racks of a partition's replicas. */
type Racks = readonly string[];

/** The topics of the cluster, as groups see them. */
export class ShardTopics implements GroupTopics {
  version: Offset = 0;
  newestTopicVersion: Offset = 0;
  private readonly metadata: SharedMetadata;
  private readonly cluster: () => ClusterView;
  private readonly cache = new Map<string, CachedTopic>();
  private rackOf: ReadonlyMap<NodeId, string> | null = null;
  private readonly racks = new Map<string, Racks>();

  constructor(metadata: SharedMetadata, cluster: () => ClusterView) {
    this.metadata = metadata;
    this.cluster = cluster;
  }

  get directory(): TopicDirectory {
    return this.metadata.topics;
  }

  /** The shard has applied another image of the metadata. */
  changed(version: Offset, hasNewTopics: boolean): void {
    this.version = version;
    if (hasNewTopics) this.newestTopicVersion = version;
    this.rackOf = null;
  }

  find(name: string): GroupTopic | null {
    const known = this.cache.get(name);
    if (known?.version === this.version) return known.topic;
    const row = this.metadata.topics.findByNameString(name);
    if (row < 0) {
      this.cache.delete(name);
      return null;
    }
    const topicId = this.metadata.topics.idOf(row);
    const racks = this.racksOfTopic(row);
    if (known !== undefined && known.topic.topicId === topicId && isSame(known.racks, racks)) {
      known.version = this.version;
      return known.topic;
    }
    const topic: GroupTopic = {
      topicId,
      name,
      partitions: racks.length,
      replicaRacks: (partition) => racks[partition]!,
    };
    this.cache.set(name, { version: this.version, topic, racks });
    return topic;
  }

  nameOf(topicId: string): string | null {
    const { topics } = this.metadata;
    const row = topics.findByIdUuid(topicId);
    return row < 0 ? null : topics.nameOf(row);
  }

  private racksOfTopic(row: TopicRow): Racks[] {
    const { topics, partitions } = this.metadata;
    const rackOf = (this.rackOf ??= new Map(
      this.cluster().brokers.flatMap(({ id, rack }) => (rack === null ? [] : [[id, rack] as const])),
    ));
    const count = topics.partitionCountOf(row);
    if (rackOf.size === 0) return new Array<Racks>(count).fill(noRacks);
    return Array.from({ length: count }, (_, partition) => {
      const replicas = partitions.replicas(topics.partitionRow(row, partition));
      return this.intern(replicas.flatMap((node) => rackOf.get(node) ?? []));
    });
  }

  private intern(list: readonly string[]): Racks {
    if (list.length === 0) return noRacks;
    const key = JSON.stringify(list);
    let racks = this.racks.get(key);
    if (racks === undefined) this.racks.set(key, (racks = list));
    return racks;
  }
}

const noRacks: Racks = [];

function isSame(a: readonly Racks[], b: readonly Racks[]): boolean {
  return a.length === b.length && a.every((racks, partition) => racks === b[partition]);
}
