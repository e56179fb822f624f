import { CommandError } from '#features/common/command-error.ts';
import { thrownText } from '../../kit/exception-text.ts';

/** Printed to standard output with exit status 0, as in Apache Kafka's command. */
export class GroupCommandFailure extends CommandError {}

export function failureText(error: unknown): string {
  const reason = error instanceof GroupCommandFailure ? error.message : thrownText(error);
  return `\nError: Executing consumer group command failed due to ${reason}`;
}
