import type { Command } from 'commander';
import type { AppOptions } from '../app/create.ts';
import { type Context, collect } from '../context.ts';

export function addApp(program: Command, context: Context): void {
  program
    .command('app')
    .description('give applications access to a secured cluster')
    .command('add <name>')
    .description('create a user and its ACLs, and write its settings for Java, librdkafka and kafkajs')
    .option('--produce <topic>', 'a topic that it writes; repeatable, and a final * makes any name a prefix', collect)
    .option('--consume <topic>', 'a topic that it reads; repeatable', collect)
    .option('--group <id>', 'a group that it joins; repeatable (default with --consume: its name)', collect)
    .option('--transactional-id <id>', 'a transactional ID that it uses; repeatable', collect)
    .option('--out <directory>', 'the new folder for its settings (default: its name)')
    .option('--new-password', 'replace the password of an existing user')
    .action(async (name: string, _options: object, command: Command) => {
      const { createApp } = await import('../app/create.ts');
      const { grantsOf } = await import('../app/grants.ts');
      const options = command.optsWithGlobals<AppOptions>();
      const declared = grantsOf(name, options);
      await context.withClient(command, (client) => createApp(name, declared, client, options, context));
    });
}
