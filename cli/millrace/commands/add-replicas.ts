import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { defaultReplicaCount } from '#engine/base/replication-factor.ts';
import { type RequestedReplicas, reassignAsRequested } from '#features/balance/requested.ts';
import { type MoveFlags, runSettings } from '#features/balance/session.ts';
import { CommandError } from '#features/common/command-error.ts';
import { movesOf, readBrokers, withTargetReplicas } from '#features/declare/kinds/replication.ts';
import { withSingleReplicas } from '#features/health/single-replicas.ts';
import type { Context } from '../context.ts';
import { withMoveOptions } from './balance.ts';
import { withCluster } from './with-cluster.ts';

export function addReplicasCommand(topic: Command, context: Context): void {
  const say = (line: string): void => context.say(line);
  withMoveOptions(topic.command('add-replicas [names...]'), 0)
    .description('give topics a replica on each broker, up to three')
    .option('--all', 'every topic with a single replica, unless its configs accept that')
    .action(async (names: string[], flags: MoveFlags & { readonly all?: true }, command: Command) => {
      if (names.length > 0 === (flags.all ?? false)) throw new CommandError('Give either names of topics or --all.');
      await withCluster(context, command, { waitMs: null, say }, (cluster, signal, client) =>
        cluster.withLease(async () =>
          reassignAsRequested(cluster, await plannedReplicas(client, names), runSettings(flags, signal, say)),
        ),
      );
    });
}

async function plannedReplicas(client: Client, names: readonly string[]): Promise<RequestedReplicas[]> {
  const chosen =
    names.length > 0
      ? await Promise.all([...new Set(names)].map((name) => client.admin.topic(name)))
      : await withSingleReplicas(client, (await client.admin.listTopics()).visible);
  const count = defaultReplicaCount((await registeredBrokers(client)).brokers.length);
  const brokers = await readBrokers(client);
  return (await withTargetReplicas(client, chosen)).flatMap((topic) => {
    const partitions = topic.partitions.filter(({ replicas }) => replicas.length < count);
    return movesOf({ ...topic, partitions }, count, brokers);
  });
}
