import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { systemProperties } from '../../metadata/config/java-options.ts';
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
    const asPem = () =>
      `-----BEGIN X509 CRL-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END X509 CRL-----\n`;
    const crl = inPem.length > 0 ? inPem : [asPem()];
    createSecureContext({ crl });
    return crl;
  } catch (error) {
    throw new KeyStoreError(`${key}=${location} has no usable revocation list: ${(error as Error).message}`);
  }
}
