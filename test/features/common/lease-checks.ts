import assert from 'node:assert/strict';
import { connect } from '#client/client.ts';
import { ClusterClaims } from '#features/common/lease/claims.ts';
import { clusterLease } from '#features/common/lease/cluster-lease.ts';
import { thisProcess } from '#features/common/lease/holder.ts';
import type { Lease } from '#features/common/lease/lease.ts';
import { until } from '../../support/nodes/until.ts';

/** Holds the lease as `millrace test` during the work. */
export async function withLease(bootstrap: string, work: (lease: Lease) => Promise<void>): Promise<void> {
  await using client = await connect({ bootstrap });
  const { signal } = new AbortController();
  await clusterLease(client, { holder: thisProcess('test'), waitMs: Infinity, signal, say: () => {} })(work);
}

/** Checks that four concurrent commands get the lease one at a time, and leave no claim behind. */
export async function assertExclusive(bootstrap: string): Promise<void> {
  const events: string[] = [];
  const work = async (lease: Lease): Promise<void> => {
    events.push('begin');
    await lease.confirm();
    events.push('end');
  };
  await Promise.all(Array.from({ length: 4 }, () => withLease(bootstrap, work)));
  assert.deepEqual(events, Array(4).fill(['begin', 'end']).flat());
  await using client = await connect({ bootstrap });
  await until(async () => (await new ClusterClaims(client).read()).length === 0, 'no claim is left');
}
