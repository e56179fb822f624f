import { Argument, type Command } from 'commander';
import type { CommonOptions, Context } from '../context.ts';
import { defaults, type PasswordStep, passwordSteps } from '../init/names.ts';

interface PasswordOptions extends CommonOptions {
  readonly directory: string;
  readonly force?: true;
}

export function addPassword(program: Command, context: Context): void {
  const group = program
    .command('password')
    .description('replace the passwords of a cluster from `millrace init`')
    .option('-d, --directory <directory>', 'the directory that `millrace init` wrote', defaults.directory);
  group
    .command('admin')
    .description("replace the administrator's password, in the cluster and in admin.properties")
    .action(async (_flags: object, command: Command) => {
      const { directory, server, format } = command.optsWithGlobals<PasswordOptions>();
      const { lockPlan, readPlan } = await import('../init/plan.ts');
      const { adoptPendingPassword, replaceAdminPassword } = await import('../init/admin-password.ts');
      using _lock = lockPlan(directory);
      const plan = readPlan(directory);
      await adoptPendingPassword(directory, server);
      const file = await context.withClient(command, (client) => replaceAdminPassword(client, directory, plan));
      context.print([{ file }], format);
      context.streams.stderr.write('\nThe old password no longer works. Replace any copies of this file.\n');
    });
  group
    .command('nodes')
    .description("replace the nodes' password in three steps, each followed by a rolling restart")
    .addArgument(new Argument('<step>', 'accept a new password, use it, or retire the old one').choices(passwordSteps))
    .option('--force', 'do not check that the brokers run with the files in the directory')
    .action(async (step: PasswordStep, _flags: object, command: Command) => {
      const { directory, force, format } = command.optsWithGlobals<PasswordOptions>();
      const { lockPlan, readPlan } = await import('../init/plan.ts');
      const { requireReadyFor } = await import('../init/deployed.ts');
      const { writePasswordStep } = await import('../init/node-password.ts');
      if (!force)
        await context.withClient(command, (client) => requireReadyFor(step, client, directory, readPlan(directory)));
      using _lock = lockPlan(directory);
      context.print(
        writePasswordStep(directory, readPlan(directory), step).map((file) => ({ file })),
        format,
      );
      const next = passwordSteps.at(passwordSteps.indexOf(step) + 1);
      const then = next === undefined ? '' : ` Then run \`millrace password nodes ${next}\`.`;
      context.streams.stderr.write(`\nCopy each file to its host, and run \`millrace node restart --all\`.${then}\n`);
    });
}
