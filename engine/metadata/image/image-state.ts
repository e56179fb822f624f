import type { NodeId, TopicId, Uuid } from '../../base/brands.ts';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import { ChangeCollector } from './change-collector.ts';
import { ConfigStore } from './config-store.ts';
import { PartitionStore } from './partition-store.ts';
import type { BrokerState, ControllerState, ProducerIdsState, TopicState } from './states.ts';
import { VersionedMap } from './versioned-map.ts';
import { WriteLog } from './write-log.ts';

/** The state built from the metadata log, by category. Only `replay` writes it. */
export class ImageState {
  readonly log = new WriteLog();
  readonly changes = new ChangeCollector();
  readonly topics: VersionedMap<TopicId, TopicState>;
  readonly topicIds: VersionedMap<string, TopicId>;
  /** Topic names containing '.' or '_', keyed by the name with '.' replaced by '_'. Such names collide in metrics. */
  readonly collisions: VersionedMap<string, readonly string[]>;
  readonly partitions: PartitionStore;
  readonly configs: ConfigStore;
  readonly brokers: VersionedMap<NodeId, BrokerState>;
  readonly controllers: VersionedMap<NodeId, ControllerState>;
  readonly features: VersionedMap<string, number>;
  readonly producerIds: VersionedMap<'next', ProducerIdsState>;
  /** The latest record for each quota, ACL, credential and token, kept verbatim. */
  readonly retained: VersionedMap<string, MetadataRecord>;
  /** Ids of ACLs by their content. */
  readonly aclIds: VersionedMap<string, Uuid>;

  constructor() {
    const { log, changes } = this;
    const quiet = () => {};
    this.topics = new VersionedMap(log, (id, before, after) => changes.topicChanged(id, before, after));
    this.topicIds = new VersionedMap(log, quiet);
    this.collisions = new VersionedMap(log, quiet);
    this.partitions = new PartitionStore(log, changes);
    this.configs = new ConfigStore(log, (key, resource) => changes.configChanged(key, resource));
    this.brokers = new VersionedMap(log, () => changes.brokersChanged());
    this.controllers = new VersionedMap(log, () => changes.controllersChanged());
    this.features = new VersionedMap(log, () => changes.featuresChanged());
    this.producerIds = new VersionedMap(log, quiet);
    this.retained = new VersionedMap(log, (key) => changes.retainedChanged(key));
    this.aclIds = new VersionedMap(log, quiet);
  }
}

/** Returns null for a name that cannot collide. */
export function collisionKey(name: string): string | null {
  return /[._]/.test(name) ? name.replaceAll('.', '_') : null;
}
