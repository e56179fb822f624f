/** Mutual TLS on every listener of the benchmark's own nodes, and ACLs for its clients. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createAcls } from '#client/acls.ts';
import { KafkaError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import {
  aclAny,
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  clusterName,
} from '#engine/security/acl-codes.ts';
import { makeAuthority, makeCertificate } from '#features/common/certificates/issue.ts';
import { connectTo } from '#features/common/connect.ts';
import type { LocalNode } from '#features/common/local-cluster/layout.ts';

export const clientPrincipal = 'User:CN=client';
const host = '127.0.0.1';
const grants = [
  ['Topic', ['Create', 'Delete', 'Describe', 'Read', 'Write']],
  ['Group', ['Read', 'Delete']],
  ['Cluster', ['Describe', 'DescribeConfigs']],
] as const;

export class LocalSecurity {
  /** The load generator's client properties. Its principal is not a super user. */
  readonly clientFile: string;
  /** The client properties of a super user. */
  readonly adminFile: string;
  private readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
    this.clientFile = join(directory, 'client.properties');
    this.adminFile = join(directory, 'broker.properties');
    const authority = makeAuthority('millrace-bench');
    writeFileSync(join(directory, 'ca.pem'), authority.certificate);
    for (const name of ['broker', 'client']) {
      const { key, certificate } = makeCertificate(authority, name, name === 'broker' ? [host, 'localhost'] : []);
      writeFileSync(join(directory, `${name}.pem`), `${key}${certificate}`, { mode: 0o600 });
      writeProperties(join(directory, `${name}.properties`), { 'security.protocol': 'SSL', ...this.storesOf(name) });
    }
  }

  propertiesOf({ port, controllerPort }: LocalNode): Record<string, string> {
    const listeners = `SSL://${host}:${port},CONTROLLER://${host}:${controllerPort}`;
    return {
      listeners,
      'advertised.listeners': listeners,
      'listener.security.protocol.map': 'CONTROLLER:SSL,SSL:SSL',
      'inter.broker.listener.name': 'SSL',
      'ssl.client.auth': 'required',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:CN=broker',
      ...this.storesOf('broker'),
    };
  }

  /** Resolves when every node knows the ACLs. Throws CommandError, KafkaError or NoResponse. */
  async grant(bootstrap: string, nodes: readonly number[], prefix: string): Promise<void> {
    const acls = grants.flatMap(([resource, operations]) =>
      operations.map((operation) => ({
        resourceType: aclResource[resource],
        resourceName: resource === 'Cluster' ? clusterName : prefix,
        patternType: resource === 'Cluster' ? aclPattern.literal : aclPattern.prefixed,
        principal: clientPrincipal,
        host: '*',
        operation: aclOperation[operation],
        permissionType: aclPermission.allow,
      })),
    );
    await using admin = await connectTo({ bootstrap }, this.adminFile);
    await withRetries(() => createAcls(admin, acls));
    const codes = { resourceTypeFilter: aclAny, patternTypeFilter: aclAny, operation: aclAny, permissionType: aclAny };
    const filter = { ...codes, resourceNameFilter: null, principalFilter: null, hostFilter: null };
    for (const node of nodes) {
      await withRetries(async () => {
        const { resources } = await admin.call(apiKey.DescribeAcls, filter, { node });
        if (resources.flatMap((each) => each.acls).length >= acls.length) return;
        throw new KafkaError(errorCode.REQUEST_TIMED_OUT, `waiting for the ACLs on node ${node}`);
      });
    }
  }

  private storesOf(name: string): Record<string, string> {
    return {
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': join(this.directory, 'ca.pem'),
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': join(this.directory, `${name}.pem`),
    };
  }
}

export function writeProperties(path: string, properties: Readonly<Record<string, string>>): void {
  const lines = Object.entries(properties).map(([key, value]) => `${key}=${value.replaceAll('\\', '\\\\')}\n`);
  writeFileSync(path, lines.join(''));
}
