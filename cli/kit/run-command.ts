import type { Writable } from 'node:stream';
import { CommandError } from '#features/common/command-error.ts';
import type { Streams } from '#features/common/streams.ts';
import type { Command } from './command.ts';
import { firstError } from './first-error.ts';
import { TextRequested, UsageError } from './usage-error.ts';

/** Runs a command to its end and returns its exit status: 1 if it throws CommandError, 0 if TextRequested. */
export async function runCommand(command: Command, parameters: readonly string[], streams: Streams): Promise<number> {
  try {
    return await command(parameters, streams);
  } catch (thrown) {
    const error = firstError(thrown);
    if (error instanceof TextRequested) {
      streams.stdout.write(`${error.message}\n`);
      return 0;
    }
    if (!(error instanceof CommandError)) throw error;
    if (error instanceof UsageError) streams.stderr.write(`${error.usage}\n`);
    streams.stderr.write(`${error.message}\n`);
    return 1;
  }
}

/** Runs a command as this process, with its parameters and streams. */
export async function runProcess(command: Command, parameters = process.argv.slice(2)): Promise<void> {
  exitOnBrokenPipe(process.stdout);
  process.exitCode = await runCommand(command, parameters, process);
}

/**
 * A closed pipe, as in `kafka-topics.sh --list | head -1`, is not a failure. A command with its own error listener
 * still has to clean up, and exits by itself.
 */
function exitOnBrokenPipe(stdout: Writable): void {
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    // EIO: the terminal was closed.
    if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
    if (stdout.listenerCount('error') === 1) process.exit();
  });
}
