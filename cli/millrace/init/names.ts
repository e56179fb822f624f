/** The names and defaults of what `millrace init` writes. */

export const defaults = {
  directory: 'cluster',
  /** Those of the Debian package. */
  configDir: '/etc/millrace',
  logDirs: '/var/lib/millrace/data',
  port: 9092,
} as const;

export const adminFolder = 'admin';

export const nodeFiles = {
  properties: 'server.properties',
  keyStore: 'node.pem',
  trustStore: 'authority.pem',
  format: 'format.properties',
  /** Written on the host, by `millrace node bootstrap`. */
  formatted: 'formatted',
} as const;

export const adminFiles = {
  properties: 'admin.properties',
  environment: 'env.sh',
  trustStore: 'authority.pem',
  authorityKey: 'authority.key',
  plan: 'cluster.json',
} as const;

/** The keys of `format.properties`, named after the flags of `kafka-storage.sh format`. */
export const formatKeys = { clusterId: 'cluster-id', voters: 'initial-controllers', scram: 'add-scram' } as const;

export const users = { node: 'millrace-node', admin: 'admin' } as const;
export const superUsers = Object.values(users).map((name) => `User:${name}`);
export const clientMechanism = 'SCRAM-SHA-512';

/** scp would take a colon for the end of a host name. */
export function folderOf(host: string): string {
  return host.replaceAll(':', '_');
}
