import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '../command-error.ts';

/**
 * Awaits `work`, and turns Kafka and connection errors into a CommandError that names `what` and the reason. `reasonOf`
 * can customize the reason.
 */
export async function explain<T>(
  what: string,
  work: Promise<T>,
  reasonOf: (error: KafkaError) => string = ({ text }) => text,
): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    const reason = error instanceof KafkaError ? reasonOf(error) : error.message;
    throw new CommandError(`${what}: ${reason.replace(/\.$/, '')}.`, { cause: error });
  }
}
