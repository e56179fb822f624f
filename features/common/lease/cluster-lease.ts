/** The lease of a real cluster. */
import { randomInt } from 'node:crypto';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { pause } from '../pause.ts';
import { ClusterClaims } from './claims.ts';
import { hasExited } from './holder.ts';
import { Lease, type LeaseRequest } from './lease.ts';

export type WithLease = (work: (lease: Lease) => Promise<void>) => Promise<void>;

/** The user may not take the lease, and the work has not begun. */
export class LeaseDenied extends KafkaError {}

/** @param client should send no slow requests meanwhile, because renewals would queue behind them. */
export function clusterLease(client: Client, request: LeaseRequest, prefix?: string): WithLease {
  const environment = {
    store: new ClusterClaims(client, prefix),
    nowMs: () => performance.timeOrigin + performance.now(),
    sleep: pause,
    randomBelow: (bound: number) => randomInt(bound),
    hasExited,
  };
  return async (work) => {
    let isAcquired = false;
    try {
      await Lease.hold(environment, request, (lease) => {
        isAcquired = true;
        return work(lease);
      });
    } catch (error) {
      if (isAcquired || !(error instanceof KafkaError) || error.code !== errorCode.CLUSTER_AUTHORIZATION_FAILED)
        throw error;
      throw new LeaseDenied(error.code, 'the lease', 'it needs AlterConfigs and DescribeConfigs on the cluster');
    }
  };
}
