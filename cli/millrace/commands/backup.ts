import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { addCreate, addMaintenance } from './backup-commands.ts';
import { addRestore } from './restore.ts';

/** Each function adds a subcommand, whose implementation is loaded on demand. */
const subcommands: readonly ((backup: Command, context: Context) => void)[] = [addCreate, addMaintenance, addRestore];

export function addBackup(program: Command, context: Context): void {
  const backup = program
    .command('backup')
    .description('back up a running cluster to a bucket or directory, and restore it');
  for (const add of subcommands) add(backup, context);
}
