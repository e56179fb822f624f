/** Turns the findings of the checks into problems, each with the page where it is solved. */

import type { Client } from '#client/client.ts';
import { type HealthCheck, withFacts } from '../../../health/checks.ts';
import { type HealthFacts, partTimeoutMs } from '../../../health/facts.ts';
import type { HealthFinding } from '../../../health/finding.ts';
import { runCheck } from '../../../health/run-checks.ts';
import { denied, type HealthProblem, isUnknown, type Unknown } from './report.ts';

const severities = ['critical', 'warning', 'unknown'];
const settingsLink = (node: number) => ({ page: `brokers/${node}`, label: `Settings of broker ${node}` });

type CheckResult = readonly HealthProblem[] | (Unknown & { readonly check?: string | undefined });

export async function findProblems(
  client: Client,
  facts: HealthFacts,
  checks: readonly HealthCheck[],
  mayDescribe: boolean,
): Promise<HealthProblem[]> {
  const results = checks.map(
    async (check): Promise<[string, CheckResult]> => [
      check.subject.replace(/^for /, ''),
      mayDescribe || check.isForEveryone
        ? problemsOf(check, await runCheck(client, withFacts(check, facts), partTimeoutMs))
        : { ...denied, check: check.name },
    ],
  );
  return healthProblems(Object.fromEntries(await Promise.all(results)));
}

/** `found` has the results of the checks, by the subject that completes "Could not check …". */
function healthProblems(found: Readonly<Record<string, CheckResult>>): HealthProblem[] {
  const all = Object.entries(found);
  const failed = all.flatMap(([subject, result]) =>
    isUnknown(result) ? { subject, reason: result.unknown, check: result.check } : [],
  );
  const unchecked = [...Map.groupBy(failed, ({ reason }) => reason)].map(([reason, own]): HealthProblem => {
    const subjects = new Intl.ListFormat('en', { type: 'disjunction' }).format(own.map(({ subject }) => subject));
    const names = own.flatMap(({ check }) => check ?? []);
    return {
      severity: 'unknown',
      text: `Could not check ${subjects}. ${reason}`,
      link: null,
      ...(names.length > 0 && { checks: names }),
    };
  });
  return [...all.flatMap(([, result]) => (isUnknown(result) ? [] : result)), ...unchecked].sort(
    (a, b) => rankOf(a) - rankOf(b),
  );
}

/** A broker that is down comes first, because it causes other problems. */
function rankOf({ severity, checks }: HealthProblem): number {
  return severity === 'critical' && checks?.includes('brokers') ? -1 : severities.indexOf(severity);
}

/** What a check has found. */
export function problemsOf(check: HealthCheck, found: readonly HealthFinding[]): CheckResult {
  const [first] = found;
  if (found.length === 1 && first!.isUnknown) return { unknown: first!.advice, check: check.name };
  const { name, page } = check;
  const ofCheck = page === undefined ? null : { page, label: `${page[0]!.toUpperCase()}${page.slice(1)}` };
  return found.map(
    ({ what, advice, summary, isUnknown, isAdvanceNotice, isCritical = check.isCritical, broker, link = ofCheck }) => ({
      severity: isUnknown ? 'unknown' : isCritical && !isAdvanceNotice ? 'critical' : 'warning',
      text: summary ?? (advice === '' ? what : `${what} ${advice}`),
      link: broker === undefined ? link : settingsLink(broker),
      ...(name !== undefined && { checks: [name] }),
    }),
  );
}
