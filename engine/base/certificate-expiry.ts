import type { CertificateExpiry } from './tls.ts';

const dayMs = 86_400_000;
export const expiryWarningDays = 30;
/** The `store` of a revocation list, whose `subject` is its issuer. */
export const revocationStore = 'crl';
/** Revocation lists are often valid for only a day. */
export const revocationWarningHours = 6;

function isDue({ store, notAfterMs }: CertificateExpiry, wallMs: number): boolean {
  const aheadMs = store === revocationStore ? revocationWarningHours * 3_600_000 : expiryWarningDays * dayMs;
  return notAfterMs - wallMs <= aheadMs;
}

/** A sentence without its full stop for each certificate that has expired or soon will, the earliest first. */
export function expiryWarnings(certificates: readonly CertificateExpiry[], wallMs: number): string[] {
  const due = certificates.filter((each) => isDue(each, wallMs));
  const sorted = due.sort((a, b) => a.notAfterMs - b.notAfterMs);
  // Listeners usually share their stores.
  const same = Map.groupBy(sorted, ({ store, subject, serial }) => `${store} ${serial} ${subject}`);
  return Array.from(same.values(), (uses) => {
    const [{ store, subject, notAfterMs }] = uses;
    const listeners = uses.map(({ listener }) => listener).join(', ');
    const when = `${notAfterMs <= wallMs ? 'expired' : 'expires'} at ${new Date(notAfterMs).toISOString()}`;
    if (store === revocationStore)
      return `the revocation list of ${subject} ${when}, after which that CA's clients are refused on ${listeners}`;
    return `the certificate of ${subject} in the ${store} of ${listeners} ${when}`;
  });
}
