import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { CommandError } from '../../kit/command-error.ts';
import { workFolder } from '../../kit/installation.ts';
import { clusterLimits } from '../cluster/layout.ts';
import { type ClusterFlags, clusterOptions } from '../cluster/options.ts';
import { type Context, collect, wholeNumber } from '../context.ts';

/** These commands work on this machine, so the address of a broker and the like mean nothing to them. */
const local = { showGlobalOptions: false };

/** Commands that start and stop nodes. */
export function addNodes(program: Command, context: Context): void {
  // `bin/millrace.js` starts nodes itself: the command stands here for the help text and the completion.
  program
    .command('start [file]')
    .configureHelp(local)
    .description('start a node, with a server.properties or without; `start` itself may be left out')
    .option('--override <key=value>', 'a property that wins over the file; may be given several times')
    .option('--port <port>', 'the port for clients; 0 for one that the system chooses')
    .option('--json', 'print one line of JSON when the node serves, for programs that start it')
    .action(() => {
      throw new CommandError('`start` must be the first word');
    });

  program
    .command('stop')
    .configureHelp(local)
    .description('stop nodes of this installation: all, or those that the options name')
    .option('--node-id <id>', 'only this node')
    .addOption(new Option('--process-role <role>', 'only nodes that have this role').choices(['broker', 'controller']))
    .action(async ({ nodeId, processRole: role }: { readonly nodeId?: string; readonly processRole?: string }) => {
      const { stopNodes } = await import('../../kit/server/stop-nodes.ts');
      stopNodes({ nodeId, role });
    });

  program
    .command('cluster')
    .configureHelp(local)
    .description('start a cluster on this machine; Ctrl-C stops it')
    .option('--nodes <count>', 'brokers (default: 3); they are controllers too', wholeNumber(1, clusterLimits.nodes))
    .option(
      '--controllers <count>',
      'nodes that are only controllers; the brokers are then only brokers',
      wholeNumber(0, clusterLimits.nodes),
    )
    .option('--dir <directory>', "where the nodes' data is (default: data/cluster); what is there is used again")
    .option(
      '--base-port <port>',
      'the first port (default: 9092). Each node takes the next two, for clients and controllers; its metrics are ' +
        '100 above the first of them, and its console 200',
      wholeNumber(1024, 65_000),
    )
    .option('--override <key=value>', 'a property of every node; may be given several times', collect)
    .option('--clean', 'start without data: remove everything in the directory')
    .action(async (flags: ClusterFlags) => {
      const options = clusterOptions(flags, join(workFolder(), 'data/cluster'));
      const { startCluster } = await import('../cluster/start.ts');
      context.status = await startCluster(options, (line) => context.say(line));
    });
}
