import type { SoftwareConnections, TrafficReport } from '../../protocol/traffic-report.ts';
import type { Shard } from '../shard.ts';

/** Clients choose these names. Further ones, and long ones, count as `other`. */
const maxSoftwareCount = 100;
const maxNameLength = 200;

export function trafficReportOf({ connections, access: { quotas }, replication }: Shard): TrafficReport {
  const software = new Map<string, SoftwareConnections>();
  let sendingConnections = 0;
  for (const { peer, transport, needsFlush } of connections.served) {
    if (needsFlush || transport.unsentBytes() > 0) sendingConnections += 1;
    const own = [peer.clientSoftwareName, peer.clientSoftwareVersion, peer.identity.listenerName] as const;
    const fits =
      own[0].length + own[1].length <= maxNameLength && (software.size < maxSoftwareCount || software.has(own.join()));
    const labels = fits ? own : (['other', 'other', own[2]] as const);
    const entry = software.get(labels.join()) ?? { labels, count: 0 };
    if (entry.count++ === 0) software.set(labels.join(), entry);
  }
  return {
    ...quotas.usage.report(quotas.nowMs()),
    software: [...software.values()],
    sendingConnections,
    minFetchRate: replication.fetchers?.minFetchRate() ?? Number.POSITIVE_INFINITY,
  };
}
