import { findProgram } from '../nodes/find-program.ts';
import { type CommandOptions, type CommandResult, runCommand } from '../nodes/run-command.ts';
import { type Skippable, skipForWant } from '../nodes/skip.ts';

/** Path of kcat (librdkafka's command line), or null where it is not installed. */
export function kcatPath(): string | null {
  return process.env.MILLRACE_KCAT ?? findProgram('kcat') ?? findProgram('kafkacat');
}

/** Skips the test if kcat is missing. Returns whether the test can continue. */
export function requireKcat(t: Skippable): boolean {
  return kcatPath() !== null || skipForWant(t, 'kcat');
}

export function runKcat(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const path = kcatPath();
  if (path === null) throw new Error('kcat is not installed');
  // By default, kcat times out metadata and offset queries after five seconds.
  return runCommand(path, ['-m', '120', ...args], options);
}
