import { CommandError } from '../command-error.ts';

/** `key=value`, as `--config` and `--header` take it. Throws CommandError. */
export function keyAndValue(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new CommandError(`"${text}" is not of the form key=value`);
  return [text.slice(0, at), text.slice(at + 1)];
}
