import type { NodeId, Offset } from '../base/brands.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { DeletedTopicIds } from '../metadata/deleted-topic-ids.ts';
import type { BrokerConfigs, ChangedResource, ConfigPair, CredentialChange, ShardDelta } from '../metadata/delta.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import { isCredentialKey } from '../metadata/image/retained-key.ts';
import { allAcls, allQuotas, changedAcls, changedQuotas } from '../metadata/image/retained-records.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { clusterView } from '../metadata/queries/cluster-view.ts';
import type { ShardRows, WrittenRows } from './publisher-columns.ts';

export interface DeltaParts {
  readonly image: CommittedView;
  readonly deletedTopicIds: DeletedTopicIds;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly kraftVersion: number;
  readonly kraftVersionChanged: boolean;
}

/** Builds each shard's full delta, which has all non-partition state but only the given partition rows. */
export function fullDeltas(parts: DeltaParts, rows: readonly ShardRows[], imageOffset: Offset): ShardDelta[] {
  const { image } = parts;
  const resourceConfigs: ChangedResource[] = [];
  for (const { type, name, values } of image.allConfigs.values()) {
    if (isSentToShards(type)) resourceConfigs.push({ type, name, values: [...values] });
  }
  const common = {
    imageOffset,
    imageEpoch: image.epoch,
    full: true,
    removedTopics: [],
    earlierDeletedTopicIds: parts.deletedTopicIds.list(),
    hasNewTopics: true,
    // Every topic is new to the shard: it reads the overrides of the topics that it opens.
    topicConfigs: [],
    brokerConfigs: brokerConfigs(parts),
    resourceConfigs,
    credentials: credentials(image, image.retained.keys()),
    acls: allAcls(image.retained),
    quotas: allQuotas(image.retained),
    cluster: clusterView(image, parts.clusterId, parts.kraftVersion),
  };
  return rows.map((shardRows) => ({ ...common, ...shardRows }));
}

/** Builds the deltas that add more partitions after a full delta. */
export function additionalPartitionDeltas(
  image: CommittedView,
  rows: readonly ShardRows[],
  imageOffset: Offset,
): ShardDelta[] {
  const common = {
    imageOffset,
    imageEpoch: image.epoch,
    full: false,
    removedTopics: [],
    hasNewTopics: false,
    topicConfigs: [],
    brokerConfigs: null,
    resourceConfigs: [],
    credentials: [],
    acls: null,
    quotas: null,
    cluster: null,
  };
  return rows.map((shardRows) => ({ ...common, ...shardRows }));
}

/** Builds each shard's delta for a set of changes. */
export function incrementalDeltas(parts: DeltaParts, written: WrittenRows, changes: ImageChanges): ShardDelta[] {
  const resources = [...changes.changedConfigs.values()];
  const deleted = changes.isFromSnapshot ? [] : [...changes.removedTopics.values()];
  const own = String(parts.nodeId);
  const brokers = resources.some(
    ({ type, name }) => type === configResourceType.broker && (name === '' || name === own),
  );
  const resourceConfigs = resources
    .filter(({ type }) => isSentToShards(type))
    .map(({ type, name }): ChangedResource => {
      const values = parts.image.configs(type, name);
      return { type, name, values: values.size === 0 ? null : [...values] };
    });
  const common = {
    imageOffset: changes.imageOffset,
    imageEpoch: changes.imageEpoch,
    full: false,
    removedTopics: deleted.map(({ topic: { name, id } }) => ({ name, id })),
    hasNewTopics: changes.createdTopics.size > 0,
    topicConfigs: written.topicConfigs,
    brokerConfigs: brokers ? brokerConfigs(parts) : null,
    resourceConfigs,
    credentials: credentials(parts.image, changes.changedRetained),
    acls: changedAcls(parts.image.retained, changes.changedRetained),
    quotas: changedQuotas(parts.image.retained, changes.changedRetained),
    cluster:
      changes.brokersChanged || changes.featuresChanged || parts.kraftVersionChanged
        ? clusterView(parts.image, parts.clusterId, parts.kraftVersion)
        : null,
  };
  return written.shards.map((rows) => ({ ...common, ...rows }));
}

/** Whether configs of this type are sent to shards in `resourceConfigs`. */
function isSentToShards(type: number): boolean {
  return type === configResourceType.group || type === configResourceType.clientMetrics;
}

function credentials(image: CommittedView, keys: Iterable<string>): CredentialChange[] {
  const changes: CredentialChange[] = [];
  for (const key of keys) {
    if (!isCredentialKey(key)) continue;
    const record = image.retained.get(key);
    changes.push({ key, record: (record?.message as CredentialChange['record'] | undefined) ?? null });
  }
  return changes;
}

function brokerConfigs({ image, nodeId }: DeltaParts): BrokerConfigs {
  const pairs = (name: string): ConfigPair[] => [...image.configs(configResourceType.broker, name)];
  return { cluster: pairs(''), broker: pairs(String(nodeId)) };
}
