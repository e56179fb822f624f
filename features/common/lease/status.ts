import type { Client } from '#client/client.ts';
import { ClusterClaims } from './claims.ts';
import { hasExited } from './holder.ts';
import { leaseExpiryMs } from './lease.ts';

export interface LeaseStatus {
  readonly command: string;
  readonly host: string;
  readonly pid: number;
  readonly renewedAt: string;
  readonly isExpired: boolean;
}

/** The lease's holder, or null if it is free. Throws KafkaError or NoResponse. */
export async function readLease(client: Client): Promise<LeaseStatus | null> {
  const claims = (await new ClusterClaims(client).read()).filter(({ holder }) => holder !== null);
  const [newest] = claims.sort((a, b) => (b.renewal ?? 0) - (a.renewal ?? 0));
  if (newest === undefined) return null;
  const { command, host, pid } = newest.holder!;
  const renewedAt = new Date(newest.renewal ?? 0);
  // Only this report compares the clocks of two machines; commands that want the lease do not.
  const isExpired = hasExited(newest.holder!) || Date.now() - renewedAt.getTime() > leaseExpiryMs;
  return { command, host, pid, renewedAt: renewedAt.toJSON(), isExpired };
}
