import { type FetchReader, readerId } from '../../protocol/fetch-reader.ts';
import { clusterName } from '../../security/acl-codes.ts';
import type { Request } from '../request.ts';

/** Followers fetch, and so do brokers that repair or compare their replicas. Topic ACLs and consumer quotas apply to neither. */
export function isFromBroker(request: Request, { replicaId }: FetchReader): boolean {
  if (request.exchange.isFromReplica) return true;
  return replicaId === readerId.comparer && request.access.allows('ClusterAction', 'Cluster', clusterName, 'ifAllowed');
}
