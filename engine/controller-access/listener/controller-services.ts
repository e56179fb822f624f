import type { NodeId } from '../../base/brands.ts';
import type { LogLevels } from '../../base/log-levels.ts';
import type { Logger } from '../../base/logger.ts';
import type { TokenServices } from '../../broker/authentication.ts';
import type { ConfigSources } from '../../broker/handlers/32-describe-configs.ts';
import type { AuthenticationServices } from '../../broker/sasl-authentication.ts';
import type { Controller } from '../../controller/controller.ts';
import type { BrokerConfig } from '../../metadata/config/broker-config.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import { resolveBroker } from '../../metadata/config/resolve.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { MetadataImage } from '../../metadata/image/metadata-image.ts';
import { clusterView } from '../../metadata/queries/cluster-view.ts';
import type { MetadataLog } from '../../quorum/metadata-log.ts';
import type { RaftServices } from '../../quorum/network/raft-server.ts';
import type { VoterChangeServices } from '../../quorum/network/voter-changes.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { EventLog } from '../../security/event-log.ts';

/** The services available to the controller listener's handlers. */
export interface ControllerServices {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly controller: Pick<Controller, 'isActive' | 'handle' | 'connectionLost'>;
  readonly log: Pick<MetadataLog, 'describeQuorum' | 'leaderId' | 'kraftVersion'>;
  /** This node's replica of the metadata log, for Raft requests of other nodes. */
  readonly quorum: RaftServices & { readonly voterChanges: VoterChangeServices };
  readonly image: MetadataImage;
  /** Absent if authorization is disabled. */
  readonly authorizer?: Authorizer | undefined;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly logLevels: LogLevels;
  readonly events?: EventLog | undefined;
  readonly logins: AuthenticationServices;
  readonly tokens: TokenServices;
}

/** The committed image, as ApiVersions and DescribeCluster need it. */
export function clusterOf({ image, clusterId, log }: ControllerServices): ClusterView {
  return clusterView(image.committed, clusterId, log.kraftVersion);
}

/** Configs from the committed image, for one request: there are few such requests, so this thread keeps no copy. */
export function committedConfigSources({ image, config, nodeId, logLevels }: ControllerServices): ConfigSources {
  const { committed } = image;
  const effective = resolveBroker(config, {
    clusterWide: committed.configs(configResourceType.broker, ''),
    ofBroker: committed.configs(configResourceType.broker, String(nodeId)),
  });
  return {
    nodeId,
    logLevels,
    config: () => effective,
    topicOverrides: (name) =>
      committed.topicByName(name) === undefined ? undefined : committed.configs(configResourceType.topic, name),
    firstPartition: (name) => {
      const topic = committed.topicByName(name);
      return topic && committed.partitions(topic.id)?.get(0);
    },
    resourceConfig: (type, name) => committed.configs(type, name),
  };
}
