import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { CommandError } from '#features/common/command-error.ts';
import { workFolder } from '#features/common/installation.ts';
import { clusterLimits } from '#features/common/local-cluster/layout.ts';
import { type ClusterFlags, clusterOptions } from '../cluster/options.ts';
import { type Context, collect, wholeNumber } from '../context.ts';
import type { FaultStartOptions } from './start-with-faults.ts';

/** These commands act on the local machine, so the connection options do not apply. */
const local = { showGlobalOptions: false };

/** Commands that start and stop nodes. */
export function addNodes(program: Command, context: Context): void {
  // `bin/millrace.js` starts nodes itself, so only `--faults` reaches this action.
  program
    .command('start [file]')
    .configureHelp(local)
    .description('start a node, optionally from a server.properties file; `start` may be omitted')
    .option('--override <key=value>', 'override a property of the file; repeatable', collect)
    .option('--port <port>', 'the client port; 0 picks a free port', wholeNumber(0, 65_535))
    .option('--json', 'print one line of JSON when the node is ready')
    .option('--faults', 'start a broker for tests, with an HTTP API that injects faults')
    .option('--faults-port <port>', 'with --faults: the port of that API (default: a free one)', wholeNumber(0, 65_535))
    .option('--nodes <count>', 'with --faults: the number of nodes (default: 1)', wholeNumber(1))
    .action(async (file: string | undefined, options: FaultStartOptions & { readonly faults?: true }) => {
      if (options.faults === undefined) throw new CommandError('`start` must be the first argument');
      if (file !== undefined) throw new CommandError('--faults takes no properties file; use --override key=value');
      const { startWithFaults } = await import('./start-with-faults.ts');
      await startWithFaults(options, context);
    });

  program
    .command('stop')
    .configureHelp(local)
    .description('stop all nodes of this installation, or those that the options select')
    .option('--node-id <id>', 'stop only this node')
    .addOption(new Option('--process-role <role>', 'stop only nodes with this role').choices(['broker', 'controller']))
    .action(async ({ nodeId, processRole: role }: { readonly nodeId?: string; readonly processRole?: string }) => {
      const { stopNodes } = await import('../../kit/server/stop-nodes.ts');
      stopNodes({ nodeId, role });
    });

  program
    .command('cluster')
    .configureHelp(local)
    .description('start a local cluster; Ctrl-C stops it')
    .option(
      '--nodes <count>',
      'the number of brokers, which are also controllers (default: 3)',
      wholeNumber(1, clusterLimits.nodes),
    )
    .option(
      '--controllers <count>',
      'run this many dedicated controllers instead of combined nodes',
      wholeNumber(0, clusterLimits.nodes),
    )
    .option('--dir <directory>', 'the data directory; existing data is reused (default: data/cluster)')
    .option(
      '--base-port <port>',
      'the first port (default: 9092); each node takes two, for clients and controllers, with its metrics 100 ' +
        'and its console 200 above the first',
      wholeNumber(1024, 65_000),
    )
    .option('--override <key=value>', 'set a property on every node; repeatable', collect)
    .option('--clean', 'delete everything in the data directory before starting')
    .action(async (flags: ClusterFlags) => {
      const options = clusterOptions(flags, join(workFolder(), 'data/cluster'));
      const { startCluster } = await import('../cluster/start.ts');
      context.status = await startCluster(options, (line) => context.say(line));
    });
}
