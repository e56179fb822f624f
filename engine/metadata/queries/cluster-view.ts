import { flushQuorumFeature } from '../../protocol/features.ts';
import type { ClusterView } from '../delta.ts';
import type { CommittedView } from '../image/image-view.ts';

/** Builds the shards' view of the committed brokers and features, including kraft.version. */
export function clusterView(image: CommittedView, clusterId: string, kraftVersion: number): ClusterView {
  const brokers = [...image.brokers.values()].map((broker) => ({
    id: broker.id,
    epoch: broker.epoch,
    incarnationId: broker.incarnationId,
    rack: broker.rack,
    fenced: broker.fenced,
    inControlledShutdown: broker.inControlledShutdown,
    countsFlushes: broker.features.some(({ name }) => name === flushQuorumFeature.name),
    logDirs: broker.logDirs,
    endpoints: broker.endpoints.map(({ name, host, port, securityProtocol }) => ({
      listener: name,
      host,
      port,
      securityProtocol,
    })),
  }));
  const features = [...image.features].map(([name, level]) => ({ name, level }));
  // Level 0 means that the feature is disabled.
  if (kraftVersion > 0) features.push({ name: 'kraft.version', level: kraftVersion });
  return { clusterId, brokers: brokers.sort((a, b) => a.id - b.id), features, featuresEpoch: image.offset };
}
