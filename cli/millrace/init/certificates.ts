/** `millrace certificate renew`, `add-ca` and `remove-ca`. They contact nothing, and throw CommandError. */
import { existsSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import type { Row } from '../context.ts';
import {
  type AuthorityFlags,
  authorityFiles,
  authorityOf,
  expiryOf,
  givenAuthority,
  keyStoreFor,
  newAuthority,
  readAuthority,
  readCertificates,
} from './authority.ts';
import { clientTrustFiles, inlineTrust } from './client-trust.ts';
import { adminPath, existingNodePath, type FileText, nodePath, writeFiles } from './folder-edits.ts';
import { type AuthorityFiles, type ClusterPlan, lockPlan, planFile, readPlan } from './plan.ts';

/** Replaces the key and certificate of every node. A CA from `add-ca` or from the flags signs from now on. */
export async function renewCertificates(directory: string, flags: AuthorityFlags): Promise<Row[]> {
  using _lock = lockPlan(directory);
  const before = readPlan(directory);
  const files = signerFiles(directory, before);
  const { caCert = files.certificate, caKey = files.key } = flags;
  const authority = authorityOf(directory, before, { caCert, caKey });
  const keyStores = await Promise.all(before.nodes.map((node) => keyStoreFor(authority, node)));
  const paths = before.nodes.map((node) => nodePath(directory, node, 'keyStore'));
  const written = paths.map((path, at): FileText => [path, keyStores[at]]);
  const isGenerated = caKey === adminPath(directory, 'nextAuthorityKey');
  if (isGenerated) written.push([adminPath(directory, 'authorityKey'), authority.key]);
  if (before.nextAuthority !== null || flags.caCert !== undefined) {
    const signer = isGenerated ? null : { certificate: resolve(caCert), key: resolve(caKey) };
    const plan = { ...before, authority: signer, nextAuthority: null };
    written.push(...adminTrust(directory, authority.trusted), planFile(directory, plan));
  }
  writeFiles(written);
  if (isGenerated) rmSync(caKey);
  return before.nodes.map(({ id, host }, at) => ({
    node: id,
    host,
    file: paths[at],
    expires: expiryOf(keyStores[at], authority),
  }));
}

/** The files of the CA that signs the next renewal. */
function signerFiles(directory: string, plan: ClusterPlan): AuthorityFiles {
  if (plan.nextAuthority !== 'generated') return plan.nextAuthority ?? authorityFiles(directory, plan);
  return { certificate: adminPath(directory, 'trustStore'), key: adminPath(directory, 'nextAuthorityKey') };
}

/** Adds a CA to all truststores. Until the next renewal, a repeated run adds the same one. Returns the files. */
export async function addAuthority(
  directory: string,
  clientFolders: readonly string[],
  flags: AuthorityFlags,
): Promise<string[]> {
  using _lock = lockPlan(directory);
  const plan = readPlan(directory);
  const given = givenAuthority(flags);
  const files = given ?? (plan.nextAuthority && signerFiles(directory, plan));
  // Some clients try only the first trusted CA that has the issuer's name.
  const name = `${plan.clusterId} ${new Date().toISOString()}`;
  const authority = files === null ? newAuthority(name) : readAuthority(files.certificate, files.key);
  // A CA that cannot sign for these hosts is rejected before it is rolled out.
  await Promise.all(plan.nodes.map((node) => keyStoreFor(authority, node)));
  const stores = trustStores(directory, plan, clientFolders, (present) => [...new Set([...present, authority.root])]);
  const key: FileText[] = files === null ? [[adminPath(directory, 'nextAuthorityKey'), authority.key]] : [];
  const nextAuthority = given ?? plan.nextAuthority ?? 'generated';
  writeFiles([...key, ...stores, planFile(directory, { ...plan, nextAuthority })]);
  return stores.map(([path]) => path);
}

/** Removes the administrator's CAs that have signed no node's certificate from all truststores. Returns the files. */
export function removeAuthorities(directory: string, clientFolders: readonly string[]): string[] {
  using _lock = lockPlan(directory);
  const plan = readPlan(directory);
  if (plan.nextAuthority !== null) {
    throw new CommandError('The nodes still have certificates of the old CA. Run `millrace certificate renew` first.');
  }
  const trustStore = adminPath(directory, 'trustStore');
  const roots = readCertificates(trustStore);
  const unused = new Set(roots.map(String));
  for (const node of plan.nodes) {
    const path = existingNodePath(directory, node, 'keyStore');
    const chain = readCertificates(path);
    const signers = roots.filter(({ publicKey }) => chain.some((each) => each.verify(publicKey)));
    if (signers.length === 0) throw new CommandError(`No CA in ${trustStore} has signed ${path}.`);
    for (const signer of signers) unused.delete(String(signer));
  }
  const stores = trustStores(directory, plan, clientFolders, (present) => present.filter((each) => !unused.has(each)));
  writeFiles(stores);
  return stores.map(([path]) => path);
}

/** The administrator's truststore comes last, so that an interrupted command can be repeated. */
function trustStores(
  directory: string,
  { nodes }: ClusterPlan,
  clientFolders: readonly string[],
  change: (present: string[]) => string[],
): FileText[] {
  const changed = (path: string): string => change(readCertificates(path).map(String)).join('');
  const own = adminPath(directory, 'trustStore');
  const trusted = changed(own);
  const ofNodes = nodes.map((node) => nodePath(directory, node, 'trustStore'));
  return [
    ...ofNodes.map((path): FileText => [path, existsSync(path) ? changed(path) : trusted]),
    ...clientFolders.flatMap((folder) => clientTrustFiles(folder, trusted, readCertificates(own).map(String))),
    ...adminTrust(directory, trusted),
    [own, trusted],
  ];
}

function adminTrust(directory: string, trusted: string): FileText[] {
  const path = adminPath(directory, 'properties');
  return existsSync(path) ? inlineTrust(path, trusted) : [];
}
