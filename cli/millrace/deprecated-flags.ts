import type { EventEmitter } from 'node:events';
import { type Command, Option } from 'commander';

/** Keeps the released name of a renamed flag working. It is hidden from help and completion. */
export function addDeprecatedFlag(command: Command, deprecated: string, current: string): Command {
  const { flags } = command.options.find(({ long }) => long === current)!;
  return command
    .addOption(new Option(flags.replace(current, deprecated)).hideHelp())
    .on(`option:${deprecated.slice(2)}`, (value?: string) =>
      (command as Command & EventEmitter).emit(`option:${current.slice(2)}`, value),
    );
}
