import { type Command, Option } from 'commander';
import { type NodeFlags, NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { type MoveFlags, runSettings, warnOfOwnThrottles } from '#features/balance/session.ts';
import { CommandError } from '#features/common/command-error.ts';
import { durationIn } from '#features/common/text/units.ts';
import { type Context, wholeNumber } from '../context.ts';
import { defaults } from '../init/names.ts';
import type { BootstrapFlags } from '../node/bootstrap.ts';
import { withMoveOptions, withTolerance } from './balance.ts';
import { withCluster } from './with-cluster.ts';

const nodeId = wholeNumber(0);
const timeout = [
  '--timeout <seconds>',
  'fail if any single wait takes longer (default: no timeout)',
  durationIn('s'),
] as const;
const startWith = [
  '--start-with <command>',
  'a shell command that starts the node, run with NODE_ID and NODE_HOST set',
] as const;
const stopWith = [
  '--stop-with <command>',
  'a shell command that stops the node, run with NODE_ID and NODE_HOST set',
] as const;

/** The commands wait for the lease, because a playbook may run them on all hosts at once. */
function underLease(context: Context, command: Command, steps: (work: NodeOperation) => Promise<void>): Promise<void> {
  const flags = command.opts<NodeFlags>();
  const say = (line: string): void => context.say(line);
  return withCluster(context, command, { waitMs: 1000 * (flags.timeout ?? Infinity), say }, (cluster, signal, client) =>
    cluster.withLeaseIfAuthorized(
      () => steps(new NodeOperation(client, cluster, flags, say, signal)),
      (line) => context.streams.stderr.write(`${line}\n`),
    ),
  );
}

/** These commands do not connect to the cluster. */
function addLocalCommands(node: Command, say: (line: string) => void): void {
  node
    .command('bootstrap')
    .configureHelp({ showGlobalOptions: false })
    .description('format and start the node on this machine, from the folder that `millrace init` wrote for it')
    .argument('[directory]', "the node's folder", defaults.configDir)
    .addOption(new Option('--systemd', 'enable and start the systemd unit').conflicts('startWith'))
    .option(...startWith)
    .option('--replace', 'format the node again, because its disk was replaced')
    .action(async (directory: string, flags: BootstrapFlags) =>
      (await import('../node/bootstrap.ts')).bootstrapNode(directory, flags, say),
    );

  node
    .command('accept-metadata-loss <directory>')
    .configureHelp({ showGlobalOptions: false })
    .description('let the node with this metadata directory go on without the metadata that the controllers have lost')
    .action(async (directory: string) => {
      const { acceptMetadataLoss } = await import('../node/metadata-loss.ts');
      say(acceptMetadataLoss(directory));
    });

  node
    .command('replay-journals <directories...>')
    .configureHelp({ showGlobalOptions: false })
    .description(
      'replay and remove the journals in the log directories of a crashed node, so that Apache Kafka accepts them',
    )
    .action(async (directories: string[]) =>
      (await import('../node/replay-journals.ts')).replayJournals(directories, say),
    );
}

/** The steps are loaded on demand, because they import the storage formatting code. */
export function addNodeCommands(program: Command, context: Context): void {
  const node = program.command('node').description('safely add, decommission, replace and restart nodes');
  const say = (line: string): void => context.say(line);
  const withWork = (command: Command, steps: (work: NodeOperation) => Promise<void>) =>
    underLease(context, command, steps);

  addLocalCommands(node, say);

  withTolerance(withMoveOptions(node.command('add')))
    .description('format and start a new node, add a controller to the quorum, and reassign partitions to a broker')
    .argument('<file|id>', 'the server.properties of a node on this machine, or the ID of a running broker')
    .option('--no-balance', 'do not reassign partitions to the broker')
    .option(...startWith)
    .option(...timeout)
    .action((what: string, flags: MoveFlags & { readonly balance: boolean }, command: Command) =>
      withWork(command, async (work) => {
        const { addNode } = await import('../node/join.ts');
        if (flags.balance) await warnOfOwnThrottles(work.cluster, say);
        const fill = flags.balance ? runSettings(flags, work.signal, say) : null;
        await addNode(work, /^\d{1,10}$/.test(what) ? Number(what) : what, fill);
      }),
    );

  withMoveOptions(node.command('drain'))
    .description('reassign all partitions away from a running or failed node')
    .argument('<id>', 'the node ID', nodeId)
    .option('--remove', 'decommission the node: also stop it, remove it from the quorum and unregister it')
    .option(...stopWith)
    .option(...timeout)
    .action((id: number, flags: MoveFlags & { readonly remove?: boolean }, command: Command) =>
      withWork(command, async (work) => {
        const { decommissionNode } = await import('../node/decommission.ts');
        await warnOfOwnThrottles(work.cluster, say);
        await decommissionNode(work, id, runSettings(flags, work.signal, say), flags.remove === true);
      }),
    );

  node
    .command('replace')
    .description('rebuild a node that lost its disks, including its replicas and quorum membership')
    .argument('<file>', 'the server.properties of the node, which must be on this machine')
    .option('--force', 'proceed even if some partitions have no other replica with their records')
    .option(...startWith)
    .option(...timeout)
    .action((file: string, _flags: NodeFlags, command: Command) =>
      withWork(command, async (work) => (await import('../node/join.ts')).replaceNode(work, file)),
    );

  node
    .command('restart')
    .description('perform a rolling restart, waiting until each node is safe to stop')
    .argument('[ids...]', 'the node IDs', (text: string, ids: number[] = []) => [...ids, nodeId(text)])
    .option('--all', 'restart all running nodes, the active controller last')
    .option('--force', 'proceed even if partitions or the quorum have no replica to spare')
    .option(...stopWith)
    .option(...startWith)
    .option(...timeout)
    .action(async (ids: number[], { all = false }: { readonly all?: boolean }, command: Command) => {
      if (all === ids.length > 0) throw new CommandError('Specify the nodes to restart, or use --all.');
      await withWork(command, async (work) =>
        (await import('../node/rolling-restart.ts')).restartNodes(work, all ? null : ids),
      );
    });
}
