/** A mistake in a command's arguments or variables, for which a stack trace would not help. */
export class UsageError extends Error {}

/** Runs a command. After a usage error, it prints only the message, and exits with 2. */
export async function reportUsageErrors(command: () => void | Promise<void>): Promise<void> {
  try {
    await command();
  } catch (error) {
    const isOfArguments = String((error as NodeJS.ErrnoException).code).startsWith('ERR_PARSE_ARGS_');
    if (!(error instanceof UsageError) && !isOfArguments) throw error;
    process.stderr.write(`${(error as Error).message}\n`);
    process.exitCode = 2;
  }
}
