import { CommandError } from '../../kit/command-error.ts';
import { thrownText } from '../../kit/exception-text.ts';

/** Goes to standard output, and the command ends with status 0, as Apache Kafka's does. */
export class GroupCommandFailure extends CommandError {}

export function failureText(error: unknown): string {
  const reason = error instanceof GroupCommandFailure ? error.message : thrownText(error);
  return `\nError: Executing consumer group command failed due to ${reason}`;
}
