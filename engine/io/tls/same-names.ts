import { X509Certificate } from 'node:crypto';
import { subjectOf } from './distinguished-name.ts';
import { KeyStoreError } from './store-error.ts';

/**
 * Checks that a new certificate is for the same node as the old one, because a wrong file would lock clients out.
 * Throws KeyStoreError.
 *
 * @param mayDiffer differences that are allowed: `ssl.allow.dn.changes` and `ssl.allow.san.changes`.
 */
export function checkSameNames(
  before: string,
  after: string,
  mayDiffer: { readonly subject: boolean; readonly alternatives: boolean },
): void {
  const [old, renewed] = [new X509Certificate(before), new X509Certificate(after)];
  const [was, is] = [subjectOf(old.raw), subjectOf(renewed.raw)];
  if (!mayDiffer.subject && was !== is) {
    throw new KeyStoreError(`the new certificate is for ${is}, the old one for ${was} (see ssl.allow.dn.changes)`);
  }
  const names = altNamesOf(renewed);
  const lost = altNamesOf(old).filter((name) => !names.includes(name));
  if (!mayDiffer.alternatives && lost.length > 0) {
    throw new KeyStoreError(`the new certificate lacks ${lost.join(', ')} (see ssl.allow.san.changes)`);
  }
}

function altNamesOf({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(', ') ?? [];
}
