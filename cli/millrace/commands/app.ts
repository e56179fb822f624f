import type { Command } from 'commander';
import type { AppOptions } from '../app/create.ts';
import { type Context, collect } from '../context.ts';

export function addApp(program: Command, context: Context): void {
  const app = program.command('app').description('give applications access to a secured cluster');

  app
    .command('add <name>')
    .description('create a user and its ACLs, and write its settings for Java, librdkafka and kafkajs')
    .option('--produce <topic>', 'a topic that it writes; repeatable, and a final * makes any name a prefix', collect)
    .option('--consume <topic>', 'a topic that it reads; repeatable', collect)
    .option('--group <id>', 'a group that it joins; repeatable (default with --consume or --queue: its name)', collect)
    .option('--transactional-id <id>', 'a transactional ID that it uses; repeatable', collect)
    .option('--queue <topic>', 'a queue whose jobs it processes, with retries and dead letters; repeatable', collect)
    .option('--enqueue <topic>', 'a queue to which it adds jobs, also with delays; repeatable', collect)
    .option('--streams <id>', 'its application.id in Kafka Streams; repeatable', collect)
    .option('--connect <group>', 'the group.id of the Kafka Connect workers that it runs')
    .option('--connector <name>', 'a connector on those workers; repeatable', collect)
    .option('--out <directory>', 'the new folder for its settings (default: its name)')
    .option('--new-password', 'replace the password of an existing user')
    .action(async (name: string, _options: object, command: Command) => {
      const { createApp } = await import('../app/create.ts');
      const { grantsOf } = await import('../app/grants.ts');
      const options = command.optsWithGlobals<AppOptions>();
      const declared = grantsOf(name, options);
      await context.withClient(command, (client) => createApp(name, declared, client, options, context));
    });

  app
    .command('list')
    .description('show the users that have a SCRAM password or an ACL, and their ACLs')
    .action(async (_options: object, command: Command) => {
      const { listApps } = await import('../app/list.ts');
      await context.withClient(command, (client, options) => listApps(client, options, context));
    });

  app
    .command('remove <name>')
    .description('delete a user with its ACLs and quotas; its topics, groups and schemas stay')
    .option('--dry-run', 'show what would be deleted')
    .action(async (name: string, _options: object, command: Command) => {
      const { removeApp } = await import('../app/remove.ts');
      await context.withClient(command, (client, options) => removeApp(name, client, options, context));
    });
}
