/** Connects the commands that reassign replicas or stop nodes. */

import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { listingGaps } from '#client/listing.ts';
import { LiveCluster } from '#features/balance/live-cluster.ts';
import { clusterLease } from '#features/common/lease/cluster-lease.ts';
import { thisProcess } from '#features/common/lease/holder.ts';
import type { LeaseRequest } from '#features/common/lease/lease.ts';
import { CommandSignals, HangUpSignal } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';

const maxCommandLength = 200;

/** `work` can acquire the lease, but does not hold it yet. */
export function withCluster(
  context: Context,
  command: Command,
  { waitMs, say }: Pick<LeaseRequest, 'waitMs' | 'say'>,
  work: (cluster: LiveCluster, signal: AbortSignal, client: Client) => Promise<void>,
): Promise<void> {
  const holder = thisProcess(
    [command.parent!.name(), command.name(), ...command.args].join(' ').slice(0, maxCommandLength),
  );
  return context.withClient(command, (client) =>
    context.withClient(command, (leaseClient) =>
      interruptibly(async (signal) => {
        context.reportGaps(await listingGaps(client, 'Topic'));
        const withLease = clusterLease(leaseClient, { holder, waitMs, signal, say });
        return work(new LiveCluster(client, signal, withLease), signal, client);
      }),
    ),
  );
}

/** Ctrl-C, SIGTERM and SIGHUP let the work clean up; a second Ctrl-C or SIGTERM ends the process at once. */
async function interruptibly(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  using signals = new CommandSignals();
  using hangUp = new HangUpSignal();
  await work(AbortSignal.any([signals.signal, hangUp.signal]));
}
