import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { systemProperties } from '../../metadata/config/java-options.ts';
import { element, elementsOf, tags } from './der.ts';
import { nameText } from './distinguished-name.ts';
import { pemBlocks, pemText } from './pem.ts';
import { KeyStoreError } from './store-error.ts';

const javaOption = 'com.sun.net.ssl.checkRevocation';
const key = 'millrace.ssl.crl.location';

/** The lists, in PEM, for a server that accepts client certificates; undefined without a file. Throws KeyStoreError. */
export async function readRevocationLists(
  location: string | undefined,
  javaOptions: string,
): Promise<string[] | undefined> {
  if (location === undefined) {
    if (systemProperties(javaOptions).get(javaOption)?.toLowerCase() !== 'true') return undefined;
    throw new KeyStoreError(
      `-D${javaOption}=true demands revocation checks of client certificates: set ${key} to a file with the CAs' revocation lists`,
    );
  }
  try {
    const bytes = await readFile(location);
    // Splitting at the beginnings keeps a half-written list, which is then refused.
    const inPem = bytes
      .toString('latin1')
      .split(/(?=-----BEGIN )/)
      .filter((part) => part.startsWith('-----BEGIN X509 CRL'));
    const crl = inPem.length > 0 ? inPem : [pemText('X509 CRL', bytes.toString('base64'))];
    createSecureContext({ crl });
    return crl;
  } catch (error) {
    throw new KeyStoreError(`${key}=${location} has no usable revocation list: ${(error as Error).message}`);
  }
}

/** The issuer and `nextUpdate` of a list from `readRevocationLists`; null if the list never expires. */
export function revocationListExpiry(pem: string): { subject: string; notAfterMs: number } | null {
  const base64 = pemBlocks(pem)[0]!.text.replace(/-----.*-----/g, '');
  const fields = elementsOf(elementsOf(element(Buffer.from(base64, 'base64')))[0]);
  // The version may be missing. The signature's algorithm, the issuer, thisUpdate and nextUpdate follow.
  const [, issuer, , next] = fields.slice(fields[0]?.tag === tags.integer ? 1 : 0);
  if (next?.tag !== tags.utcTime && next?.tag !== tags.generalizedTime) return null;
  const text = Buffer.from(next.content).toString('latin1');
  const century = next.tag === tags.generalizedTime ? '' : text < '50' ? '20' : '19';
  const time = `${century}${text}`.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:$6');
  // OpenSSL refuses the CA's clients if the time is malformed.
  return { subject: nameText(issuer!), notAfterMs: Date.parse(time) || 0 };
}
