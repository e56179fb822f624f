/** Connects the commands that reassign replicas or stop nodes. */
import type { Command } from 'commander';
import type { Client } from '../../../client/client.ts';
import { LiveCluster } from '../balance/live-cluster.ts';
import { interruptibly } from '../balance/session.ts';
import type { Context } from '../context.ts';
import { clusterLease } from '../lease/cluster-lease.ts';
import { thisProcess } from '../lease/holder.ts';
import type { LeaseRequest } from '../lease/lease.ts';

const maxCommandLength = 200;

/** The work gets the means to take the lease, and does not hold it yet. */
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
      interruptibly((signal) => {
        const withLease = clusterLease(leaseClient, { holder, waitMs, signal, say });
        return work(new LiveCluster(client, signal, withLease), signal, client);
      }),
    ),
  );
}
