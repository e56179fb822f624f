import type { Command } from 'commander';
import { CommandError } from '../../kit/command-error.ts';
import { type MoveFlags, runSettings, warnOfOwnThrottles } from '../balance/session.ts';
import { type Context, wholeNumber } from '../context.ts';
import { type NodeFlags, NodeWork } from '../node/node-work.ts';
import { withMoving, withTolerance } from './balance.ts';
import { withCluster } from './with-cluster.ts';

const nodeId = wholeNumber(0);
const timeout = ['--timeout <seconds>', 'give up when one wait takes longer (default: never)', wholeNumber(0)] as const;
const startWith = [
  '--start-with <command>',
  'a shell command that starts the node; it gets NODE_ID and NODE_HOST',
] as const;
const stopWith = [
  '--stop-with <command>',
  'a shell command that stops the node; it gets NODE_ID and NODE_HOST',
] as const;

/** The commands wait for the lease, because a playbook may run them on all hosts at once. */
function underLease(context: Context, command: Command, steps: (work: NodeWork) => Promise<void>): Promise<void> {
  const flags = command.opts<NodeFlags>();
  const say = (line: string): void => context.say(line);
  return withCluster(context, command, { waitMs: 1000 * (flags.timeout ?? Infinity), say }, (cluster, signal, client) =>
    cluster.withLease(() => steps(new NodeWork(client, cluster, flags, say, signal))),
  );
}

/** The steps are loaded when they are needed: they bring the code that formats directories. */
export function addNodeLife(program: Command, context: Context): void {
  const node = program.command('node').description('add, drain, replace and restart the nodes of a cluster, safely');
  const say = (line: string): void => context.say(line);
  const withWork = (command: Command, steps: (work: NodeWork) => Promise<void>) => underLease(context, command, steps);

  withTolerance(withMoving(node.command('add')))
    .description(
      'format and start a new node, give a controller its vote, and give a broker its share of the partitions',
    )
    .argument('<file|id>', 'the server.properties of a node on this machine, or the id of a broker that runs')
    .option('--no-fill', 'move no partitions')
    .option(...startWith)
    .option(...timeout)
    .action((what: string, flags: MoveFlags & { readonly fill: boolean }, command: Command) =>
      withWork(command, async (work) => {
        const { addNode } = await import('../node/join.ts');
        if (flags.fill) await warnOfOwnThrottles(work.cluster, say);
        const fill = flags.fill ? runSettings(flags, work.signal, say) : null;
        await addNode(work, /^\d{1,10}$/.test(what) ? Number(what) : what, fill);
      }),
    );

  withMoving(node.command('drain'))
    .description('move all partitions away from a node, running or dead')
    .argument('<id>', 'its node.id', nodeId)
    .option('--remove', 'then stop it, take its vote away and unregister it')
    .option(...stopWith)
    .option(...timeout)
    .action((id: number, flags: MoveFlags & { readonly remove?: boolean }, command: Command) =>
      withWork(command, async (work) => {
        const { drainNode } = await import('../node/drain.ts');
        await warnOfOwnThrottles(work.cluster, say);
        await drainNode(work, id, runSettings(flags, work.signal, say), flags.remove === true);
      }),
    );

  node
    .command('replace')
    .description('bring back a node that lost its disks, with its partitions and its vote')
    .argument('<file>', 'its server.properties, on its machine')
    .option('--force', 'also if no other broker has the records of some partitions')
    .option(...startWith)
    .option(...timeout)
    .action((file: string, _flags: NodeFlags, command: Command) =>
      withWork(command, async (work) => (await import('../node/join.ts')).replaceNode(work, file)),
    );

  node
    .command('restart')
    .description('restart nodes one by one, each when the cluster can do without it')
    .argument('[ids...]', 'their node.id', (text: string, ids: number[] = []) => [...ids, nodeId(text)])
    .option('--all', 'all nodes that run, the active controller last')
    .option('--force', 'also if partitions or the quorum have no replica to spare')
    .option(...stopWith)
    .option(...startWith)
    .option(...timeout)
    .action(async (ids: number[], { all = false }: { readonly all?: boolean }, command: Command) => {
      if (all === ids.length > 0) throw new CommandError('Name the nodes to restart, or give --all.');
      await withWork(command, async (work) =>
        (await import('../node/restart.ts')).restartNodes(work, all ? null : ids),
      );
    });
}
