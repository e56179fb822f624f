/** Loads revocation lists. The steps whose time grows with the number of entries run in libuv's pool. */
import { createHash, subtle, verify, X509Certificate } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { loadNativeTls } from '#native/tls.ts';
import type { RevocationList, RevocationLists, UnusedInput } from '../../base/tls.ts';
import { systemProperties } from '../../metadata/config/java-options.ts';
import { listsInPem } from '../net/tls-options.ts';
import { subjectOf } from './distinguished-name.ts';
import { type ParsedList, parseRevocationFile, type RevocationFile } from './revocation-file.ts';
import { KeyStoreError } from './store-error.ts';

const javaOption = 'com.sun.net.ssl.checkRevocation';
const key = 'millrace.ssl.crl.location';
/** Room for several million entries. It guards against a path that mistakenly names a huge file. */
const maxBytes = 256 * 1024 * 1024;
const digestBytes = 32;

/** The key type and hash of common signatures. A list with any other is only verified in handshakes. */
const algorithms = new Map<string, readonly [keyType: string, hash: string | null]>([
  ['1.2.840.113549.1.1.11', ['rsa', 'sha256']],
  ['1.2.840.113549.1.1.12', ['rsa', 'sha384']],
  ['1.2.840.113549.1.1.13', ['rsa', 'sha512']],
  ['1.2.840.10045.4.3.2', ['ec', 'sha256']],
  ['1.2.840.10045.4.3.3', ['ec', 'sha384']],
  ['1.2.840.10045.4.3.4', ['ec', 'sha512']],
  ['1.3.101.112', ['ed25519', null]],
]);

/**
 * The lists for a server that accepts client certificates; undefined without a file. What the file has besides is added
 * to `unused`. Throws KeyStoreError.
 */
export async function readRevocationLists(
  location: string | undefined,
  javaOptions: string,
  trusted: readonly string[] = [],
  unused: UnusedInput[] = [],
): Promise<RevocationLists | undefined> {
  if (location === undefined) {
    if (systemProperties(javaOptions).get(javaOption)?.toLowerCase() !== 'true') return undefined;
    throw new KeyStoreError(
      `-D${javaOption}=true demands revocation checks of client certificates: set ${key} to a file with the CAs' revocation lists`,
    );
  }
  try {
    const info = await stat(location);
    if (!info.isFile() || info.size > maxBytes) throw new Error(`it is not a file of at most ${maxBytes} bytes`);
    const file = parseRevocationFile(await readFile(location));
    unused.push(...unusedParts(location, file));
    const authorities = trusted.map((text) => new X509Certificate(text));
    const all = await packed(location, file.lists, authorities);
    if (!(await isWellFormed(all))) throw new Error('a list is malformed');
    return all;
  } catch (error) {
    throw new KeyStoreError(`${key}=${location} has no usable revocation list: ${(error as Error).message}`);
  }
}

function unusedParts(location: string, { otherLabels, damagedAt, lists }: RevocationFile): UnusedInput[] {
  const found: UnusedInput[] = [];
  if (damagedAt !== null)
    found.push({ text: `${location} has bytes from position ${damagedAt} that are no whole list`, isDamage: true });
  if (otherLabels.length > 0)
    found.push({ text: `${location} has blocks that are not used: ${otherLabels.join(', ')}`, isDamage: false });
  const scopes = Map.groupBy(lists, ({ scope }) => scope);
  for (const { issuer, scope, baseNumber } of currentLists(lists)) {
    if (baseNumber === null || scopes.get(scope)!.some((each) => isCompleteFrom(each, baseNumber))) continue;
    const text = `${location} has a delta list of ${issuer} without the complete list number ${baseNumber}`;
    found.push({ text: `${text}, so revocations may be missing`, isDamage: false });
  }
  return found;
}

function isCompleteFrom({ baseNumber, number }: ParsedList, first: bigint): boolean {
  return baseNumber === null && (number === null || number >= first);
}

/** Leaves out each delta list that a later list includes, because its holds and releases may be out of date. */
function currentLists(lists: readonly ParsedList[]): ParsedList[] {
  const latest = new Map<string, bigint>();
  for (const { scope, number } of lists)
    if (number !== null && number > (latest.get(scope) ?? -1n)) latest.set(scope, number);
  return lists.filter(
    ({ scope, number, baseNumber }) => baseNumber === null || number === null || number === latest.get(scope),
  );
}

async function packed(
  location: string,
  parsed: readonly ParsedList[],
  authorities: readonly X509Certificate[],
): Promise<RevocationLists> {
  const current = currentLists(parsed);
  const der = Buffer.concat(current.map((list) => list.der));
  const digest = Buffer.from(await subtle.digest('SHA-256', der));
  const bytes = new Uint8Array(new SharedArrayBuffer(2 * digestBytes + der.length));
  bytes.set(createHash('sha256').update(location).digest());
  bytes.set(digest, digestBytes);
  bytes.set(der, 2 * digestBytes);
  const byName = Map.groupBy(authorities, ({ raw }) => subjectOf(raw));
  const lists: RevocationList[] = [];
  let start = 2 * digestBytes;
  for (const list of current) {
    const { issuer, thisUpdateMs, nextUpdateMs } = list;
    const defect = list.defect ?? (await signatureDefect(list, byName.get(issuer) ?? []));
    const end = start + list.der.length;
    lists.push({ issuer, thisUpdateMs, nextUpdateMs, isDelta: list.baseNumber !== null, defect, start, end });
    start = end;
  }
  return { bytes, digest: digest.toString('hex'), lists };
}

/** The list of a CA that only clients send cannot be verified before a handshake. */
async function signatureDefect({ signed }: ParsedList, issuers: readonly X509Certificate[]): Promise<string | null> {
  const [keyType, hash] = algorithms.get(signed.algorithm) ?? [];
  if (issuers.length === 0 || keyType === undefined) return null;
  for (const { publicKey } of issuers) {
    if (publicKey.asymmetricKeyType !== keyType) continue;
    // A malformed signature fails with an error.
    const isSigned = await new Promise<boolean>((resolve) =>
      verify(hash, signed.bytes, publicKey, signed.signature, (error, result) => resolve(error === null && result)),
    );
    if (isSigned) return null;
  }
  return 'is not signed by the CA of that name in the truststore';
}

/** Native code keeps what it has parsed for the handshakes of all threads. */
async function isWellFormed(lists: RevocationLists): Promise<boolean> {
  const native = loadNativeTls();
  if (native?.isKnown() === 1) return (await new Promise((resolve) => native.parseLists(lists.bytes, resolve))) === 0;
  try {
    createSecureContext({ crl: listsInPem(lists) });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_CRYPTO_OPERATION_FAILED') return false;
    throw error;
  }
}
