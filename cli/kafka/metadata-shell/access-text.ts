/** Quotas, ACLs, credentials and tokens, as Apache Kafka's shell writes them. */
import type { AccessControlEntryRecord } from '#engine/protocol/generated/access-control-entry-record.js';
import type { ClientQuotaRecord } from '#engine/protocol/generated/client-quota-record.js';
import type { DelegationTokenRecord } from '#engine/protocol/generated/delegation-token-record.js';
import type { UserScramCredentialRecord } from '#engine/protocol/generated/user-scram-credential-record.js';

/** Indexed by the codes in ACL records. */
const resourceTypes = ['UNKNOWN', 'ANY', 'TOPIC', 'GROUP', 'CLUSTER', 'TRANSACTIONAL_ID', 'DELEGATION_TOKEN', 'USER'];
const patternTypes = ['UNKNOWN', 'ANY', 'MATCH', 'LITERAL', 'PREFIXED'];
const operations = [
  ...['UNKNOWN', 'ANY', 'ALL', 'READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION'],
  ...['DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE', 'CREATE_TOKENS', 'DESCRIBE_TOKENS', 'TWO_PHASE_COMMIT'],
];
const permissionTypes = ['UNKNOWN', 'ANY', 'DENY', 'ALLOW'];

const nameOf = (names: readonly string[], number: number): string => names[number] ?? 'UNKNOWN';

export function aclText(acl: AccessControlEntryRecord): string {
  return (
    `StandardAcl[resourceType=${nameOf(resourceTypes, acl.resourceType)}, resourceName=${acl.resourceName}, ` +
    `patternType=${nameOf(patternTypes, acl.patternType)}, principal=${acl.principal}, host=${acl.host}, ` +
    `operation=${nameOf(operations, acl.operation)}, permissionType=${nameOf(permissionTypes, acl.permissionType)}]`
  );
}

/** The mechanisms by their numbers. */
export const scramMechanisms: Readonly<Record<string, number>> = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 };

export function credentialText({ salt, storedKey, serverKey, iterations }: UserScramCredentialRecord): string {
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
  return `ScramCredentialData(salt=${hex(salt)}, storedKey=${hex(storedKey)}, serverKey=${hex(serverKey)}, iterations=${iterations})`;
}

/** The parentheses match Apache Kafka's output. */
export function tokenText(token: DelegationTokenRecord): string {
  return (
    `DelegationTokenDatatokenId=${token.tokenId}(owner=${token.owner}(tokenRequester=${token.requester}` +
    `(renewers=${token.renewers.join(' ')}, issueTimestamp=${token.issueTimestamp}, ` +
    `maxTimestamp=${token.maxTimestamp}), expiryTimestamp=${token.expirationTimestamp}`
  );
}

const entityLabels: readonly (readonly [type: string, label: string])[] = [
  ['client-id', 'clientId'],
  ['ip', 'ip'],
  ['user', 'user'],
];

/** `clientId(app)_user(alice)`; the default of all users is `user()`. */
export function entityText(entity: ClientQuotaRecord['entity']): string {
  return entityLabels
    .flatMap(([type, label]) =>
      entity.filter(({ entityType }) => entityType === type).map((part) => [label, part] as const),
    )
    .map(([label, { entityName }]) => `${label}(${(entityName ?? '').replace(/[\\()]/g, '\\$&')})`)
    .join('_');
}
