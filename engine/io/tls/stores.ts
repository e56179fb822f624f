import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import type { StoreSettings, TlsSide, UnusedInput } from '../../base/tls.ts';
import { DerError } from './der.ts';
import { jceksMagic, jksMagic, readJks, unsealedKey } from './jks.ts';
import { type PemBlock, pemBlocks } from './pem.ts';
import { type Pkcs12Content, readPkcs12 } from './pkcs12.ts';
import { KeyStoreError, WrongPassword } from './store-error.ts';

/** A private key, and the chain of its certificates without the root. */
export interface KeyEntry {
  readonly key: string;
  readonly chain: string;
}

/** Far larger than any real store. Guards against a path that mistakenly names a huge file. */
const maxBytes = 16 * 1024 * 1024;
const isSequence = 0x30;
/** Extended key usages. */
const keyPurposes = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const;
const javaFormats = new Map([
  [jksMagic, 'JKS'],
  [jceksMagic, 'JCEKS'],
]);

interface Content {
  /** Keys are decrypted lazily, because a key store used as a trust store has no key password. */
  readonly keys: readonly { readonly key: () => KeyObject; readonly certificate: X509Certificate | undefined }[];
  readonly certificates: readonly X509Certificate[];
  /** Whether a certificate is in the chain of one of the store's keys. */
  readonly isOfKey: (certificate: X509Certificate) => boolean;
  readonly unused?: readonly UnusedInput[];
}

/**
 * The key of a key store that suits this side best, with its certificates; null if no store is configured. The format
 * follows from the content, not from the name or the configured type. Parts that have no effect are added to `unused`.
 * Throws KeyStoreError.
 */
export async function readKeyStore(
  settings: StoreSettings,
  side: TlsSide = 'server',
  unused: UnusedInput[] = [],
): Promise<KeyEntry | null> {
  const { location, key: keyText, keyPassword, certificates } = settings;
  if (keyText === null && location === null) return null;
  const where = keyText === null ? location! : 'ssl.keystore.key';
  if (keyText !== null && certificates === null) throw new KeyStoreError('ssl.keystore.certificate.chain is not set');
  const content =
    keyText === null
      ? await readStore(settings, location!)
      : pemContent(`${keyText}\n${certificates}`, keyPassword, where);
  unused.push(...(content.unused ?? []));
  const [entry] = content.keys.toSorted((a, b) => rankOf(a.certificate, side) - rankOf(b.certificate, side));
  if (entry === undefined) throw new KeyStoreError(`${where} has no private key`);
  const { key, certificate } = entry;
  if (certificate === undefined) throw new KeyStoreError(`${where} has no certificate for its private key`);
  const chain = chainOf(certificate, content.certificates);
  return { key: key().export({ type: 'pkcs8', format: 'pem' }).toString(), chain: chain.join('') };
}

/** As in Java's PKIX key manager, a certificate for another purpose is a worse choice than an expired one. */
function rankOf(certificate: X509Certificate | undefined, side: TlsSide): number {
  if (certificate === undefined) return 3;
  const purposes: readonly string[] | undefined = certificate.keyUsage;
  if (purposes !== undefined && !purposes.includes(keyPurposes[side]) && !purposes.includes(keyPurposes.any)) return 2;
  const now = new Date();
  return certificate.validFromDate <= now && now <= certificate.validToDate ? 0 : 1;
}

/**
 * The certificates of a trust store; null if none is configured. As in Java, a key store can serve as a trust store, in
 * which case only each key's leaf certificate is trusted. Parts that have no effect are added to `unused`. Throws
 * KeyStoreError.
 */
export async function readTrustStore(settings: StoreSettings, unused: UnusedInput[] = []): Promise<string[] | null> {
  const { location, certificates: texts } = settings;
  if (texts === null && location === null) return null;
  const where = texts === null ? location! : 'ssl.truststore.certificates';
  const {
    keys,
    certificates,
    isOfKey,
    unused: parts = [],
  } = texts === null ? await readStore(settings, location!) : pemContent(texts, null, where);
  unused.push(...parts);
  const own = keys.flatMap(({ certificate }) => certificate ?? []);
  const trusted = [...certificates.filter((each) => !isOfKey(each)), ...own];
  if (trusted.length === 0) throw new KeyStoreError(`${where} has no certificate`);
  return trusted.map(String);
}

async function readStore(settings: StoreSettings, path: string): Promise<Content> {
  const bytes = await contentOf(path);
  const start = bytes.length < 4 ? 0 : bytes.readUInt32BE(0);
  const { password, keyPassword } = settings;
  const javaFormat = javaFormats.get(start);
  if (javaFormat === undefined && bytes[0] !== isSequence)
    return pemContent(bytes.toString('latin1'), keyPassword ?? password, path);
  try {
    if (javaFormat !== undefined) return jksContent(bytes, settings, path);
    return pkcs12Content(await readPkcs12(bytes, password, keyPassword ?? password));
  } catch (error) {
    if (error instanceof DerError) {
      throw new KeyStoreError(`${path} is not a readable ${javaFormat ?? 'PKCS#12'} file: ${error.message}`);
    }
    if (!(error instanceof WrongPassword)) throw error;
    throw new KeyStoreError(password === null ? `${path} needs a password` : `the password of ${path} is wrong`);
  }
}

async function contentOf(path: string): Promise<Buffer> {
  try {
    const { size } = await stat(path);
    if (size > maxBytes) throw new KeyStoreError(`${path} is not a keystore or truststore: it has ${size} bytes`);
    return await readFile(path);
  } catch (error) {
    if (error instanceof KeyStoreError) throw error;
    throw new KeyStoreError(`cannot read ${path}: ${(error as Error).message}`);
  }
}

function jksContent(bytes: Buffer, { password, keyPassword }: StoreSettings, path: string): Content {
  const { keys, trusted } = readJks(bytes, password);
  const certificateOf = (der: Uint8Array) => parsed(() => new X509Certificate(der), `a certificate in ${path}`);
  const chains = keys.map(({ chain }) => chain.map(certificateOf));
  const entries = keys.map(({ sealed }, index) => ({
    key: () => jksKey(sealed, keyPassword ?? password, path),
    certificate: chains[index]![0],
  }));
  const ofKeys = new Set(chains.flat());
  const certificates = [...ofKeys, ...trusted.map(certificateOf)];
  return { keys: entries, certificates, isOfKey: (certificate) => ofKeys.has(certificate) };
}

function jksKey(sealed: Uint8Array, password: string | null, path: string): KeyObject {
  if (password === null) throw new KeyStoreError(`${path} needs a password`);
  try {
    return privateKeyOf(unsealedKey(sealed, password));
  } catch (error) {
    const cause = error instanceof WrongPassword ? 'ssl.key.password is wrong or missing' : (error as Error).message;
    throw new KeyStoreError(`the private key in ${path} cannot be read: ${cause}`);
  }
}

function privateKeyOf(der: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.from(der), format: 'der', type: 'pkcs8' });
}

function pkcs12Content({ keys, certificates }: Pkcs12Content): Content {
  const read = certificates.map(({ id, der }) => ({ id, certificate: new X509Certificate(der) }));
  const all = read.map(({ certificate }) => certificate);
  const entries = keys.map(({ der }) => entryOf(privateKeyOf(der), all));
  const ofKeys = new Set(entries.flatMap(({ certificate }) => (certificate ? chainOf(certificate, all) : [])));
  return { keys: entries, certificates: all, isOfKey: (certificate) => ofKeys.has(certificate) };
}

function pemContent(text: string, password: string | null, where: string): Content {
  const blocks = pemBlocks(text);
  if (blocks.length === 0) throw new KeyStoreError(`${where} is not in PEM, PKCS#12 or JKS format`);
  const certificates = blocks.flatMap(({ label, text: pem }) => {
    return label.endsWith('CERTIFICATE') ? [parsed(() => new X509Certificate(pem), `a certificate in ${where}`)] : [];
  });
  const keys = blocks.flatMap(({ label, text: pem }) => {
    if (!label.endsWith('PRIVATE KEY')) return [];
    const key = { key: pem, ...(password === null ? {} : { passphrase: password }) };
    return [
      entryOf(
        parsed(() => createPrivateKey(key), `the private key in ${where}`),
        certificates,
      ),
    ];
  });
  const isOfKey = (each: X509Certificate): boolean => keys.some(({ certificate }) => certificate === each);
  return { keys, certificates, isOfKey, unused: unusedBlocks(text, blocks, where) };
}

/** Parameters, public keys and signing requests are not named, because nobody expects them to have an effect. */
function unusedBlocks(text: string, blocks: readonly PemBlock[], where: string): UnusedInput[] {
  const found: UnusedInput[] = [];
  const markerCount = text.match(/-----(BEGIN|END) /g)?.length ?? 0;
  if (markerCount > 2 * blocks.length)
    found.push({ text: `${where} has an incomplete PEM block, which is not used`, isDamage: true });
  for (const label of new Set(blocks.map((block) => block.label))) {
    const advice = label === 'X509 CRL' ? ': revocation lists belong in millrace.ssl.crl.location' : '';
    if (!/(CERTIFICATE|KEY|PARAMETERS|REQUEST)$/.test(label))
      found.push({ text: `${where} has a block ${label}, which is not used${advice}`, isDamage: false });
  }
  return found;
}

function parsed<T>(parse: () => T, what: string): T {
  try {
    return parse();
  } catch (error) {
    throw new KeyStoreError(`${what} cannot be read, or its password is wrong: ${(error as Error).message}`);
  }
}

function entryOf(key: KeyObject, certificates: readonly X509Certificate[]): Content['keys'][number] {
  return { key: () => key, certificate: certificates.find((each) => each.checkPrivateKey(key)) };
}

/** A certificate and its issuers up to the root, as far as the store has them. The store may contain duplicates. */
function chainOf(certificate: X509Certificate, all: readonly X509Certificate[]): X509Certificate[] {
  const chain = [certificate];
  for (let last = certificate; ; ) {
    const named = all.filter((each) => last.checkIssued(each) && !chain.some(({ raw }) => raw.equals(each.raw)));
    // During a rotation, two CAs may have the same name.
    const issuer = named.find(({ publicKey }) => last.verify(publicKey));
    if (issuer === undefined) return chain;
    chain.push(issuer);
    last = issuer;
  }
}
