/** Judges whether loaded stores can serve clients now, so that bad ones are reported and never replace good ones. */
import { X509Certificate } from 'node:crypto';
import { maxClockAheadMs } from '../../base/clock-ahead.ts';
import type { RevocationList, TlsMaterial } from '../../base/tls.ts';
import { subjectOf } from './distinguished-name.ts';
import { KeyStoreError, NotValidYet } from './store-error.ts';

export interface Circumstances {
  readonly nowMs: number;
  /** False if Node's TLS checks the revocation lists, which knows no delta lists and no clocks that are ahead. */
  readonly isNative: boolean;
}

export interface Problem {
  /** A sentence without its full stop. */
  readonly text: string;
  /** When the problem ends by itself. */
  readonly untilMs?: number;
}

const maxNamedAuthorities = 5;
const timeText = (ms: number): string => new Date(ms).toISOString();

/** What an operator must know about stores that are in use. Their expiry is reported separately. */
export function materialProblems(material: TlsMaterial, circumstances: Circumstances): Problem[] {
  const { chain, trusted, allowsWeakCertificates } = material;
  const own = [...(chain === null ? [] : [chain]), ...(allowsWeakCertificates === true ? [] : (trusted ?? []))];
  const dated = own.map((text) => datesProblem(new X509Certificate(text), circumstances.nowMs));
  return [
    ...(material.unused ?? []),
    ...dated.flatMap((problem) => (problem?.untilMs === undefined ? [] : [problem])),
    ...revocationProblems(material, circumstances),
  ];
}

/** Throws KeyStoreError if `wanted` is damaged or would lock out clients that `before` serves. */
export function checkReplacement(before: TlsMaterial, wanted: TlsMaterial, circumstances: Circumstances): void {
  const { nowMs } = circumstances;
  const known = new Set(before.unused?.map(({ text }) => text));
  const problems = [
    ...(wanted.unused ?? []).filter(({ text, isDamage }) => isDamage && !known.has(text)),
    ...lostCertificate(before.chain, wanted.chain, nowMs),
    ...lostCertificate(before.asClient?.chain, wanted.asClient?.chain, nowMs),
    ...(wanted.allowsWeakCertificates === true ? [] : lostAuthorities(before, wanted, nowMs)),
    ...lostLists(before, wanted, circumstances),
  ] as Problem[];
  const lasting = problems.find(({ untilMs }) => untilMs === undefined);
  if (lasting !== undefined) throw new KeyStoreError(lasting.text);
  const [first] = problems;
  if (first !== undefined) throw new NotValidYet(first.text, first.untilMs!);
}

function datesProblem({ raw, validFromDate, validToDate }: X509Certificate, nowMs: number): Problem | null {
  const [fromMs, toMs] = [validFromDate.getTime(), validToDate.getTime()];
  const name = `the certificate of ${subjectOf(raw)}`;
  if (toMs <= nowMs) return { text: `${name} expired at ${timeText(toMs)}` };
  return fromMs > nowMs ? { text: `${name} is not valid until ${timeText(fromMs)}`, untilMs: fromMs } : null;
}

function lostCertificate(before: string | null | undefined, wanted: typeof before, nowMs: number): Problem[] {
  if (!before || !wanted || datesProblem(new X509Certificate(before), nowMs) !== null) return [];
  const problem = datesProblem(new X509Certificate(wanted), nowMs);
  return problem === null ? [] : [problem];
}

/** Removing a CA is deliberate. Replacing it with an invalid one of its name, or leaving no valid one, is not. */
function lostAuthorities(before: TlsMaterial, wanted: TlsMaterial, nowMs: number): Problem[] {
  if (before.trusted === null || wanted.trusted === null) return [];
  const judged = (trusted: readonly string[]): Judged[] =>
    trusted.map((text) => {
      const certificate = new X509Certificate(text);
      return { name: subjectOf(certificate.raw), problem: datesProblem(certificate, nowMs) };
    });
  return lost(judged(before.trusted), judged(wanted.trusted));
}

function lostLists(before: TlsMaterial, wanted: TlsMaterial, circumstances: Circumstances): Problem[] {
  if (before.crls === undefined || wanted.crls === undefined) return [];
  const judged = ({ crls }: TlsMaterial): Judged[] =>
    crls!.lists.map((list) => ({ name: list.issuer, problem: completeListProblem(list, circumstances) }));
  const problems = lost(judged(before), judged(wanted));
  // A changed truststore may wait for its list. A changed list must fit the truststore.
  const isForeign = before.crls.digest !== wanted.crls.digest && wanted.trusted?.join('') === before.trusted?.join('');
  if (problems.length > 0 || !isForeign || !servesAnyone(before) || servesAnyone(wanted)) return problems;
  return [{ text: 'the file of revocation lists has no list of any CA in the truststore' }];
}

interface Judged {
  readonly name: string;
  readonly problem: Problem | null;
}

/** The problems of the names that had a good entry and now have only bad ones, or of all if none is good any more. */
function lost(before: readonly Judged[], wanted: readonly Judged[]): Problem[] {
  const goodNames = (all: readonly Judged[]) => new Set(all.flatMap(({ name, problem }) => (problem ? [] : [name])));
  const [were, are] = [goodNames(before), goodNames(wanted)];
  const isAllLost = were.size > 0 && are.size === 0;
  const bad = wanted.filter(({ name }) => !are.has(name) && (isAllLost || were.has(name)));
  // Of a name's entries, the one that becomes valid first decides.
  const endOf = ({ problem }: Judged): number => problem!.untilMs ?? Number.MAX_SAFE_INTEGER;
  const byName = Map.groupBy(bad, ({ name }) => name).values();
  return Array.from(byName, (entries) => entries.toSorted((a, b) => endOf(a) - endOf(b))[0].problem!);
}

function completeListProblem(list: RevocationList, { nowMs, isNative }: Circumstances): Problem | null {
  const name = `the revocation list of ${list.issuer}`;
  if (list.isDelta) return { text: `${name} is only a delta list` };
  if (list.defect !== null) return { text: `${name} ${list.defect}` };
  if (hasExpired(list, nowMs)) return { text: `${name} expired at ${timeText(list.nextUpdateMs!)}` };
  const untilMs = list.thisUpdateMs - (isNative ? maxClockAheadMs : 0);
  if (untilMs <= nowMs) return null;
  return { text: `${name} is dated ${timeText(list.thisUpdateMs)}, which is ahead of this node's clock`, untilMs };
}

function hasExpired({ nextUpdateMs }: RevocationList, nowMs: number): boolean {
  return nextUpdateMs !== null && nextUpdateMs <= nowMs;
}

/** The CAs of the truststore. One is covered if it has a list, or if it is there only to vouch for another of them. */
function authoritiesOf({ trusted, crls }: TlsMaterial) {
  const listed = new Set(crls?.lists.flatMap(({ issuer, isDelta }) => (isDelta ? [] : [issuer.toLowerCase()])));
  const all = (trusted ?? [])
    .map((text) => new X509Certificate(text))
    .filter(({ ca, subject, issuer }) => ca || subject === issuer);
  const [subjects, parents] = [new Set(all.map(({ subject }) => subject)), new Set<string>()];
  for (const { subject, issuer } of all) if (subject !== issuer) parents.add(issuer);
  return all.map(({ raw, subject, issuer }) => {
    const name = subjectOf(raw);
    const hasList = listed.has(name.toLowerCase());
    return { name, hasList, isCovered: hasList || parents.has(subject), hasParent: subjects.has(issuer) };
  });
}

function servesAnyone(material: TlsMaterial): boolean {
  return authoritiesOf(material).some(({ hasList }) => hasList);
}

function revocationProblems(material: TlsMaterial, circumstances: Circumstances): Problem[] {
  if (material.crls === undefined) return [];
  const problems: Problem[] = [];
  for (const list of material.crls.lists) {
    const problem = completeListProblem(list, circumstances);
    if (!list.isDelta) {
      if (problem !== null && !hasExpired(list, circumstances.nowMs)) problems.push(problem);
    } else if (!circumstances.isNative) {
      problems.push({ text: `the delta list of ${list.issuer} is not used, because that needs native TLS` });
    } else if (list.defect !== null) problems.push({ text: `the delta list of ${list.issuer} ${list.defect}` });
  }
  const authorities = authoritiesOf(material);
  const named = (some: typeof authorities): string => {
    const names = [...new Set(some.map(({ name }) => name))];
    const more = names.length - maxNamedAuthorities;
    return `${names.slice(0, maxNamedAuthorities).join('; ')}${more > 0 ? ` and ${more} more` : ''}`;
  };
  const uncovered = authorities.filter(({ isCovered }) => !isCovered);
  if (uncovered.length > 0)
    problems.push({ text: `there is no complete revocation list of ${named(uncovered)}, whose clients are refused` });
  const orphans = circumstances.isNative ? [] : authorities.filter(({ hasParent }) => !hasParent);
  if (orphans.length > 0)
    problems.push({ text: `without native TLS, the clients of ${named(orphans)} need its root CA and that CA's list` });
  return problems;
}
