import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '../common/command-error.ts';
import type { Diagnostic } from '../common/diagnostic.ts';

export interface StatusCheck {
  /** Completes the sentence "Could not check …". */
  readonly subject: string;
  /** May throw KafkaError, NoResponse and CommandError, which means that the check did not run. */
  readonly run: (client: Client) => Promise<Diagnostic[]>;
  /** Its findings change no exit code, so neither does a failure to run it. */
  readonly mayBeUnknown?: true;
}

/** Checks are needed most when parts of the cluster do not respond, so they do not wait for all retries. */
const checkTimeoutMs = 20_000;

/** The findings of all checks. One that was denied or got no response is reported, so it is never mistaken for a pass. */
export async function runChecks(
  client: Client,
  checks: readonly StatusCheck[],
  timeoutMs = checkTimeoutMs,
): Promise<Diagnostic[]> {
  return (await Promise.all(checks.map((check) => runCheck(client, check, timeoutMs)))).flat();
}

export async function runCheck(client: Client, check: StatusCheck, timeoutMs: number): Promise<Diagnostic[]> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => late.reject(new NoResponse('timeout', `No response in ${timeoutMs / 1000} s.`)),
    timeoutMs,
  );
  const found = await Promise.race([check.run(client), late.promise])
    .catch((error: unknown): Diagnostic[] => {
      if (!(error instanceof KafkaError || error instanceof NoResponse || error instanceof CommandError)) throw error;
      return [notChecked(check.subject, error.message)];
    })
    .finally(() => clearTimeout(timer));
  return found.map((each) => (each.isUnknown && check.mayBeUnknown ? { ...each, isAdvanceNotice: true } : each));
}

export function notChecked(subject: string, reason: string): Diagnostic {
  return { what: `Could not check ${subject}.`, advice: reason, isUnknown: true };
}
