import { type Command, Option } from 'commander';
import { type CommonOptions, type Context, collect, wholeNumber } from '../context.ts';
import type { InitFlags } from '../init/flags.ts';
import { defaults } from '../init/names.ts';

export function withAuthorityOptions(command: Command): Command {
  return command
    .option('--ca-cert <file>', 'the PEM certificate of your own CA, and those above it up to the root')
    .option('--ca-key <file>', 'the PEM key of that CA; MILLRACE_CA_PASSWORD decrypts it');
}

export function addInit(program: Command, context: Context): void {
  const init = program
    .command('init <hosts...>')
    .configureHelp({ showGlobalOptions: false })
    .description('write the configuration, certificates and passwords of a secured cluster; contacts nothing')
    .option('-d, --directory <directory>', 'where the folders are written', defaults.directory)
    .addOption(
      new Option('--add', 'write folders for further nodes of the cluster in that directory').conflicts([
        'configDir',
        'logDirs',
        'port',
        'override',
      ]),
    )
    .option('--config-dir <path>', "where each host will keep its folder's files", defaults.configDir)
    .option('--log-dirs <paths>', 'the log directories on each host, separated by commas', defaults.logDirs)
    .option('--port <port>', 'the client port; nodes also use the next two', wholeNumber(1, 65_533), defaults.port)
    .option('--racks <names>', 'the rack or zone of each host, separated by commas')
    .option('--override <key=value>', 'set a property on every node; repeatable', collect);
  withAuthorityOptions(init).action(async (hosts: readonly string[], flags: InitFlags, command: Command) => {
    const { addNodeFolders, createCluster } = await import('../init/write-cluster.ts');
    const { nextSteps, nodeRows } = await import('../init/report.ts');
    const written = await (flags.add ? addNodeFolders : createCluster)(hosts, flags);
    context.print(nodeRows(written, flags.directory), command.optsWithGlobals<CommonOptions>().format);
    context.streams.stderr.write(`\n${nextSteps(written, flags).join('\n')}\n`);
  });
}
