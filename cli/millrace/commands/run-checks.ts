import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import type { StatusCheck } from './status-checks.ts';

/** `status` is needed most when parts of the cluster do not respond, so it does not wait for all retries. */
const checkTimeoutMs = 20_000;

/** An unauthorized or unanswered check becomes a warning, so that it is never mistaken for a pass. */
export async function runChecks(
  client: Client,
  checks: readonly StatusCheck[],
  timeoutMs = checkTimeoutMs,
): Promise<Diagnostic[]> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => late.reject(new NoResponse('timeout', `No response in ${timeoutMs / 1000} s.`)),
    timeoutMs,
  );
  const runOne = async ({ subject, run }: StatusCheck): Promise<Diagnostic[]> => {
    try {
      return await Promise.race([run(client), late.promise]);
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof NoResponse || error instanceof CommandError)) throw error;
      return [{ what: `Could not check ${subject}.`, advice: error.message }];
    }
  };
  try {
    return (await Promise.all(checks.map(runOne))).flat();
  } finally {
    clearTimeout(timer);
  }
}
