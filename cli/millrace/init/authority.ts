/** The CA that signs the certificates of a cluster's nodes. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { duplexPair } from 'node:stream';
import { connect, TLSSocket } from 'node:tls';
import { pemBlocks } from '#engine/io/tls/pem.ts';
import { type Credentials, makeAuthority, makeCertificate, signsWith } from '#features/common/certificates/issue.ts';
import { CommandError } from '#features/common/command-error.ts';
import { readTextFile } from '../secret-files.ts';
import { adminPath, nodePath } from './folder-edits.ts';
import type { AuthorityFiles, ClusterPlan, PlannedNode } from './plan.ts';

const passwordVariable = 'MILLRACE_CA_PASSWORD';

export interface Authority extends Credentials {
  /** The certificates that a node sends after its own. */
  readonly intermediates: string;
  readonly root: string;
  /** The certificates that nodes and clients trust: the root, and another one while the CA is replaced. */
  readonly trusted: string;
}

export interface AuthorityFlags {
  readonly caCert?: string;
  readonly caKey?: string;
}

export function newAuthority(name: string): Authority {
  const made = makeAuthority(`Millrace cluster ${name}`);
  return { ...made, intermediates: '', root: made.certificate, trusted: made.certificate };
}

/** Null if the flags name no CA. Throws CommandError. */
export function givenAuthority({ caCert, caKey }: AuthorityFlags): AuthorityFiles | null {
  if ((caCert === undefined) !== (caKey === undefined)) throw new CommandError('Give both --ca-cert and --ca-key.');
  return caCert === undefined ? null : { certificate: resolve(caCert), key: resolve(caKey!) };
}

export function authorityFiles(directory: string, { authority }: ClusterPlan): AuthorityFiles {
  return authority ?? { certificate: adminPath(directory, 'trustStore'), key: adminPath(directory, 'authorityKey') };
}

/** The CA of an existing cluster, whose files may have moved. Throws CommandError. */
export function authorityOf(directory: string, plan: ClusterPlan, { caCert, caKey }: AuthorityFlags): Authority {
  const trustStore = adminPath(directory, 'trustStore');
  const files = authorityFiles(directory, plan);
  const authority = readAuthority(caCert ?? files.certificate, caKey ?? files.key);
  // An operator may have put certificates of another CA into the nodes' folders, or moved the folders to their hosts.
  const ofNodes = plan.nodes.map((node) => nodePath(directory, node, 'trustStore'));
  for (const path of [trustStore, ...ofNodes.filter(existsSync)]) {
    if (readCertificates(path).some((each) => String(each) === authority.root)) continue;
    throw new CommandError(
      `The root CA of ${caCert ?? files.certificate} is not in ${path}, which the nodes trust. \`millrace certificate add-ca\` adds it.`,
    );
  }
  return { ...authority, trusted: readCertificates(trustStore).join('') };
}

/** The certificate file holds the signing CA and those above it, in any order. Throws CommandError. */
export function readAuthority(certificatePath: string, keyPath: string): Authority {
  const certificates = readCertificates(certificatePath);
  const key = readKey(keyPath);
  const signer = certificates.find((each) => each.checkPrivateKey(key));
  if (signer === undefined)
    throw new CommandError(`The key in ${keyPath} matches no certificate in ${certificatePath}.`);
  const chain = [signer];
  for (let last = signer; !last.verify(last.publicKey); chain.push(last)) {
    const issuer = certificates.find((each) => !chain.includes(each) && last.verify(each.publicKey));
    if (issuer === undefined) {
      throw new CommandError(`${certificatePath} lacks the issuer of ${nameOf(last)}. Append the CAs up to the root.`);
    }
    last = issuer;
  }
  for (const each of chain) {
    const problem = problemOf(each);
    if (problem !== null) throw new CommandError(`${nameOf(each)} in ${certificatePath} ${problem}.`);
  }
  return {
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: String(signer),
    intermediates: chain.slice(0, -1).join(''),
    root: String(chain.at(-1)),
    trusted: String(chain.at(-1)),
  };
}

function nameOf({ subject = '' }: X509Certificate): string {
  return JSON.stringify(subject.replaceAll('\n', ', '));
}

function problemOf({ ca, validFromDate, validToDate }: X509Certificate): string | null {
  if (!ca) return 'is not a CA certificate';
  if (validToDate < new Date()) return `expired at ${validToDate.toISOString()}`;
  return validFromDate > new Date() ? `is not valid until ${validFromDate.toISOString()}` : null;
}

/** Throws CommandError. */
export function readCertificates(path: string): X509Certificate[] {
  const blocks = pemBlocks(readTextFile(path)).filter(({ label }) => label === 'CERTIFICATE');
  if (blocks.length === 0) throw new CommandError(`${path} has no certificate in PEM format.`);
  try {
    return blocks.map(({ text }) => new X509Certificate(text));
  } catch (error) {
    throw new CommandError(`${path} has a corrupt certificate: ${(error as Error).message}`);
  }
}

function readKey(path: string): KeyObject {
  const text = pemBlocks(readTextFile(path)).find(({ label }) => label.endsWith('PRIVATE KEY'))?.text;
  if (text === undefined) throw new CommandError(`${path} has no private key in PEM format.`);
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: text, passphrase: process.env[passwordVariable] ?? '' });
  } catch (error) {
    if (text.includes('ENCRYPTED'))
      throw new CommandError(`${path} is encrypted. Set ${passwordVariable} to its password.`);
    throw new CommandError(`${path} has a corrupt key: ${(error as Error).message}`);
  }
  if (!signsWith(key)) throw new CommandError(`${path} has a key of type ${key.asymmetricKeyType}; use RSA or EC.`);
  return key;
}

/** A new key with its certificate chain, in PEM. Throws CommandError if clients would reject it. */
export async function keyStoreFor(authority: Authority, { id, host, names }: PlannedNode): Promise<string> {
  const { key, certificate } = makeCertificate(authority, `Millrace node ${id}`, [host, ...names]);
  const chain = `${certificate}${authority.intermediates}`;
  try {
    await shakeHands(key, chain, authority.root);
  } catch (error) {
    throw new CommandError(`Clients would reject this CA's certificate for ${host}: ${(error as Error).message}`);
  }
  return `${key}${chain}`;
}

/** A handshake in memory applies what a CA can restrict: names, purposes, path length and algorithms. */
async function shakeHands(key: string, cert: string, ca: string): Promise<void> {
  const [near, far] = duplexPair();
  const server = new TLSSocket(far, { isServer: true, key, cert });
  const client = connect({ socket: near, ca, checkServerIdentity: () => undefined });
  try {
    await new Promise((resolve, reject) => {
      client.once('secureConnect', resolve).on('error', reject);
      server.on('error', reject);
    });
  } finally {
    client.destroy();
    server.destroy();
  }
}

/** When the first certificate of a node's chain expires, including the root. */
export function expiryOf(keyStore: string, { root }: Authority): string {
  const certificates = pemBlocks(`${keyStore}${root}`).filter(({ label }) => label === 'CERTIFICATE');
  const times = certificates.map(({ text }) => new X509Certificate(text).validToDate.getTime());
  return new Date(Math.min(...times)).toISOString();
}
