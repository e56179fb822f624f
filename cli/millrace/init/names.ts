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
  /** These exist only while their secret is being replaced. */
  nextProperties: 'admin.properties.next',
  nextAuthorityKey: 'authority.key.next',
  /** Holds the folders of removed nodes, by ID. */
  retired: 'retired',
} as const;

/** The keys of `format.properties`, named after the flags of `kafka-storage.sh format`. */
export const formatKeys = { clusterId: 'cluster-id', voters: 'initial-controllers', scram: 'add-scram' } as const;

export const users = { node: 'millrace-node', admin: 'admin' } as const;
export const clientMechanism = 'SCRAM-SHA-512';

/** Added to the port for clients. */
export const portOffsets = { CLIENTS: 0, CONTROLLER: 1, NODES: 2, EXTERNAL: 3 } as const;

export const nodeLoginKeys = ['controller', 'nodes'].map((name) => `listener.name.${name}.plain.sasl.jaas.config`);
export const passwordSteps = ['add', 'use', 'retire'] as const;
export type PasswordStep = (typeof passwordSteps)[number];

export function superUsersIn(list = ''): string[] {
  return list
    .split(';')
    .map((each) => each.trim())
    .filter((each) => each !== '');
}

/** scp would take a colon for the end of a host name. */
export function folderOf(host: string): string {
  return host.replaceAll(':', '_');
}
