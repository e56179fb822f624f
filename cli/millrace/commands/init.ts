import { type Command, Option } from 'commander';
import { CommandError } from '#features/common/command-error.ts';
import { durationMs } from '#features/common/text/units.ts';
import { type CommonOptions, type Context, collect, wholeNumber } from '../context.ts';
import type { InitFlags } from '../init/flags.ts';
import { defaults } from '../init/names.ts';
import type { WrittenNodes } from '../init/write-cluster.ts';

export function withAuthorityOptions(command: Command): Command {
  return command
    .option('--ca-cert <file>', 'the PEM certificate of your own CA, and those above it up to the root')
    .option('--ca-key <file>', 'the PEM key of that CA; MILLRACE_CA_PASSWORD decrypts it');
}

const ofNewCluster = ['configDir', 'logDirs', 'port', 'override', 'retention'];

function retentionMs(text: string): number {
  return text === 'forever' ? -1 : durationMs(null, 1)(text);
}

async function writeFolders(hosts: readonly string[], flags: InitFlags): Promise<WrittenNodes> {
  if (flags.controller && !flags.add) throw new CommandError('--controller needs --add.');
  const { addNodeFolders, removeNodeFolders, updateNodeFolders } = await import('../init/change-nodes.ts');
  if (flags.add) return addNodeFolders(hosts, flags);
  if (flags.update) return updateNodeFolders(hosts, flags);
  if (flags.remove) return removeNodeFolders(hosts, flags);
  return (await import('../init/write-cluster.ts')).createCluster(hosts, flags);
}

export function addInit(program: Command, context: Context): void {
  const init = program
    .command('init <hosts...>')
    .configureHelp({ showGlobalOptions: false })
    .description('write the configuration, certificates and passwords of a secured cluster; contacts nothing')
    .option('-d, --directory <directory>', 'where the folders are written', defaults.directory)
    .addOption(
      new Option('--add', 'write folders for further nodes of the cluster in that directory').conflicts(ofNewCluster),
    )
    .option('--controller', 'with --add: the nodes are controllers too')
    .addOption(
      new Option('--update', 'apply --san or --external to present nodes').conflicts([...ofNewCluster, 'add', 'racks']),
    )
    .addOption(
      new Option('--remove', 'retire the IDs and folders of nodes that have left the cluster').conflicts([
        ...ofNewCluster,
        'add',
        'update',
        'racks',
        'san',
        'external',
        'caCert',
        'caKey',
      ]),
    )
    .option('--config-dir <path>', "where each host will keep its folder's files", defaults.configDir)
    .option('--log-dirs <paths>', 'the log directories on each host, separated by commas', defaults.logDirs)
    .option('--port <port>', 'the client port; nodes also use the next two', wholeNumber(1, 65_533), defaults.port)
    .option('--racks <names>', 'the rack or zone of each host, separated by commas')
    .option('--retention <duration>', 'how long topics keep records, such as 30d or forever (default: 7d)', retentionMs)
    .option(
      '--san <[host=]names>',
      "further names or addresses in one host's certificate, or in all; repeatable",
      collect,
    )
    .option(
      '--external <addresses>',
      'add a listener for outside clients on --port plus 3, and advertise this NAME[:PORT] for each host, separated by commas',
    )
    .option('--override <key=value>', 'set a property on every node; repeatable', collect);
  withAuthorityOptions(init).action(async (hosts: readonly string[], flags: InitFlags, command: Command) => {
    const { nextSteps, nodeRows } = await import('../init/report.ts');
    const written = await writeFolders(hosts, flags);
    context.print(nodeRows(written, flags), command.optsWithGlobals<CommonOptions>().format);
    context.streams.stderr.write(`\n${nextSteps(written, flags).join('\n')}\n`);
  });
}
