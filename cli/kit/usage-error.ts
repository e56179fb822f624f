import { CommandError } from '#features/common/command-error.ts';

/** An invalid command line; the usage is shown with the message. */
export class UsageError extends CommandError {
  readonly usage: string;

  constructor(usage: string, message: string) {
    super(message);
    this.usage = usage;
  }
}

/** The user asked for the help or the version. Ends a command with status 0 and this message on standard output. */
export class TextRequested extends Error {
  override readonly name = 'TextRequested';
}
