/** `millrace COMMAND`: the interactive CLI. Apache Kafka's commands are provided separately, for scripts. */

import { Command as Commander, CommanderError, Option } from 'commander';
import { buildCommit } from '#engine/io/build-commit.ts';
import { durationIn } from '#features/common/text/units.ts';
import { addDlq } from '#features/dead-letters/command.ts';
import manifest from '#package.json' with { type: 'json' };
import type { Command } from '../kit/command.ts';
import { addApp } from './commands/app.ts';
import { addBackup } from './commands/backup.ts';
import { addBalance } from './commands/balance.ts';
import { addBench } from './commands/bench.ts';
import { addCertificate } from './commands/certificate.ts';
import { addCompletion } from './commands/completion.ts';
import { addConfig } from './commands/config.ts';
import { addConsume } from './commands/consume.ts';
import { addDashboards } from './commands/dashboards.ts';
import { addDebug } from './commands/debug.ts';
import { addDeclare } from './commands/declare.ts';
import { addDoctor } from './commands/doctor.ts';
import { addExamples } from './commands/examples.ts';
import { addGateway } from './commands/gateway.ts';
import { addGroup } from './commands/group.ts';
import { addInit } from './commands/init.ts';
import { addMirror } from './commands/mirror.ts';
import { addNodeCommands } from './commands/node-life.ts';
import { addNodes } from './commands/nodes.ts';
import { addPassword } from './commands/password.ts';
import { addProduce } from './commands/produce.ts';
import { addRemote } from './commands/remote.ts';
import { addScrub } from './commands/scrub.ts';
import { addStatus } from './commands/status.ts';
import { addTop } from './commands/top.ts';
import { addTopic } from './commands/topic.ts';
import { Context } from './context.ts';

export const run: Command = async (parameters, streams) => {
  const context = new Context(streams);
  const program = makeProgram(context);
  try {
    await program.parseAsync(parameters, { from: 'user' });
    return context.status;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // Scripts compare standard output with a version number, so the commit goes to standard error.
    if (error.code === 'commander.version') streams.stderr.write(`commit ${buildCommit() ?? 'unknown'}\n`);
    // Commander has printed the help text or the message by now.
    return error.exitCode;
  }
};

export function makeProgram(context: Context): Commander {
  const program = new Commander('millrace')
    .description('A broker and KRaft controller compatible with Apache Kafka, and the tools to operate a cluster.')
    .version(manifest.version)
    .addOption(
      new Option('-s, --server <host:port>', 'the bootstrap server').default('127.0.0.1:9092').env('MILLRACE_SERVER'),
    )
    .addOption(
      new Option(
        '--wait <seconds>',
        'how long to wait for a broker to start listening (default: 10 on a terminal, 60 in scripts)',
      ).argParser(durationIn('s', 0, 86_400)),
    )
    .addOption(new Option('--command-config <file>', 'a file of client properties').env('MILLRACE_COMMAND_CONFIG'))
    .addOption(new Option('--format <format>', 'the output format').choices(['table', 'json']).default('table'))
    .hook('preAction', ignoreEmptyVariable)
    .showHelpAfterError('(run with --help for usage)')
    .configureHelp({ showGlobalOptions: true });
  for (const add of [
    addNodes,
    addInit,
    addNodeCommands,
    addBalance,
    addStatus,
    addTopic,
    addProduce,
    addConsume,
    addGroup,
    addDlq,
    addConfig,
    addDeclare,
    addApp,
    addBackup,
    addMirror,
    addRemote,
    addScrub,
    addCertificate,
    addPassword,
    addTop,
    addBench,
    addDashboards,
    addDoctor,
    addDebug,
    addGateway,
    addCompletion,
  ]) {
    add(program, context);
  }
  addExamples(program);
  prepare(program, context);
  return program;
}

/** `MILLRACE_COMMAND_CONFIG= millrace …` runs one command without the file. */
function ignoreEmptyVariable(program: Commander): void {
  if (program.getOptionValueSource('commandConfig') === 'env' && program.getOptionValue('commandConfig') === '') {
    program.setOptionValue('commandConfig', undefined);
  }
}

/** Makes commands write to the injected streams, and throw instead of exiting the process. */
function prepare(command: Commander, context: Context): void {
  const { stdout, stderr } = context.streams;
  command.exitOverride().configureOutput({
    writeOut: (text) => stdout.write(text),
    writeErr: (text) => stderr.write(text),
  });
  for (const each of command.commands) prepare(each, context);
}
