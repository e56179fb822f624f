/** Checks the claims of a signed token, or of an introspection response, as Strimzi's OAuth handler does. */
import { maxClockAheadMs } from '../../base/clock-ahead.ts';
import { claimAt, parseClaimCheck } from './claim-check.ts';

/** A claim that may hold the user's name, by its path in the token. */
export interface NameClaim {
  readonly path: readonly string[];
  readonly prefix: string;
}

export interface StrimziRules {
  /** The first of these claims that the token has must have the value. Null accepts any type. */
  readonly type: { readonly claims: readonly string[]; readonly value: string } | null;
  /** The first that the token has gives the name. Without any, `sub` does. */
  readonly names: readonly NameClaim[];
  readonly claimCheck: string | null;
}

export type Claims = Readonly<Record<string, unknown>>;

interface ClaimSettings {
  readonly issuer: string | null;
  readonly audiences: readonly string[] | null;
  readonly strimzi: StrimziRules;
}

/** Returns a function that gives a token's expiry in milliseconds since 1970, or the reason to refuse the token. */
export function strimziClaimChecker(settings: ClaimSettings): (claims: Claims, nowMs: number) => number | string {
  const { issuer, audiences, strimzi } = settings;
  const { type, claimCheck } = strimzi;
  const matches = claimCheck === null ? null : parseClaimCheck(claimCheck);
  return (claims, nowMs) => {
    const expiresAtMs = timeOf(claims.exp);
    if (expiresAtMs === null) return 'the claim exp is missing or not a time';
    if (expiresAtMs <= nowMs) return 'the token has expired';
    // Strimzi ignores this claim, so a provider's clock that is a little ahead must not matter.
    if ((timeOf(claims.nbf) ?? 0) > nowMs + maxClockAheadMs)
      return `the claim nbf is more than ${maxClockAheadMs / 60_000} minutes ahead of this node's clock`;
    if (issuer !== null && claims.iss !== issuer) return 'the claim iss is not oauth.valid.issuer.uri';
    if (audiences !== null && !audiences.some((each) => audiencesOf(claims).includes(each)))
      return 'the claim aud lacks oauth.client.id';
    if (type !== null && type.claims.map((name) => claims[name]).find((value) => value != null) !== type.value)
      return `the claim ${type.claims.join(' or ')} is not ${type.value}, which the listener's options demand`;
    return matches === null || matches(claims) ? expiresAtMs : 'the token does not match oauth.custom.claim.check';
  };
}

function audiencesOf({ aud }: Claims): readonly unknown[] {
  if (typeof aud === 'string') return [aud, ...aud.split(' ')];
  return Array.isArray(aud) ? aud : [];
}

/** Some providers write the seconds as a string. */
function timeOf(claim: unknown): number | null {
  const seconds = typeof claim === 'string' && /^\s*\d+(\.\d+)?\s*$/.test(claim) ? Number(claim) : claim;
  return typeof seconds === 'number' && Number.isFinite(seconds * 1000) ? seconds * 1000 : null;
}

/** The user's name from the first of the sources that has one, or the reason to refuse the token. */
export function strimziUser(sources: readonly Claims[], rules: StrimziRules): { name: string } | string {
  const names = rules.names.length > 0 ? rules.names : [{ path: ['sub'], prefix: '' }];
  for (const claims of sources) {
    for (const { path, prefix } of names) {
      const name = claimAt(claims, path);
      if ((typeof name === 'string' && name !== '') || Number.isSafeInteger(name)) return { name: `${prefix}${name}` };
    }
  }
  return `the token has no name in ${names.map(({ path }) => path.join('.')).join(' or ')}`;
}
