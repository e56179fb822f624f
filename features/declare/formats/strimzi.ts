/** Strimzi's KafkaTopic and KafkaUser resources. */
import { join } from 'node:path';
import { scramMechanism } from '#engine/security/sasl/mechanisms.ts';
import type { DesiredState } from '../desired-state.ts';
import type { Field } from '../field.ts';
import { type Secret, secretInFile } from '../secrets.ts';
import { addAcls, limitOf, resourceTypes, settingsOf, topicOf } from './parts.ts';

export function isKubernetes(root: Field): boolean {
  return root.entries().has('apiVersion') && root.entries().has('kind');
}

/** `secrets` is a folder with a subfolder per Kubernetes secret, and a file per key. */
export function readStrimzi(resource: Field, declared: DesiredState, secrets?: string): void {
  const kind = resource.get('kind').text();
  if (kind === 'KafkaTopic') readTopic(resource, declared);
  else if (kind === 'KafkaUser') readUser(resource, declared, secrets);
  else if (!kind.endsWith('List'))
    declared.notes.push(`${resource.get('kind').place}: ${kind} is not a topic or user, and is skipped`);
  else for (const item of resource.get('items').list()) readStrimzi(item, declared, secrets);
}

function nameOf(resource: Field): string {
  return resource.get('metadata').get('name').text();
}

/** Strimzi's operators leave such a resource alone, so its values may be stale. */
function isUnmanaged(resource: Field, declared: DesiredState): boolean {
  const annotations = resource.get('metadata').get('annotations');
  const found = Object.entries({ 'strimzi.io/managed': 'false', 'strimzi.io/pause-reconciliation': 'true' }).find(
    ([key, value]) => annotations.get(key).text('').toLowerCase() === value,
  );
  if (found === undefined) return false;
  declared.notes.push(
    `${annotations.get(found[0]).place}: ${nameOf(resource)} has ${found.join(': ')}, and is left as it is`,
  );
  return true;
}

function readTopic(resource: Field, declared: DesiredState): void {
  const { topicName, partitions, replicas, config } = resource
    .get('spec')
    .only('topicName', 'partitions', 'replicas', 'config');
  const name = topicName.optionalText() ?? nameOf(resource);
  declared.kinds.add('topics');
  if (isUnmanaged(resource, declared)) declared.keptTopics.add(name);
  else declared.topics.declare(name, topicOf(partitions, replicas, settingsOf(config)), resource.get('kind'), config);
}

const quotaKeys = {
  producerByteRate: 'producer_byte_rate',
  consumerByteRate: 'consumer_byte_rate',
  requestPercentage: 'request_percentage',
  controllerMutationRate: 'controller_mutation_rate',
} as const;

function readUser(resource: Field, declared: DesiredState, secrets?: string): void {
  const spec = resource.get('spec').only('authentication', 'authorization', 'quotas', 'template');
  const { type, password } = spec.authentication.only('type', 'password', 'validityDays', 'renewalDays');
  const login = type.oneOf({ 'scram-sha-512': 'scram', tls: 'tls', 'tls-external': 'tls' }, 'none');
  const user = login === 'tls' ? `CN=${nameOf(resource)}` : nameOf(resource);
  if (isUnmanaged(resource, declared)) {
    declared.keptPrincipals.add(`User:${user}`);
    return;
  }
  if (login === 'scram') {
    const credentials = {
      mechanisms: [scramMechanism('SCRAM-SHA-512')!],
      password: passwordOf(user, password, secrets),
    };
    declared.kinds.add('users');
    declared.users.declare(user, credentials, resource.get('kind'));
  }
  const limits = Object.entries(spec.quotas.only(...Object.keys(quotaKeys)))
    .filter(([, field]) => !field.isAbsent)
    .map(([key, field]) => [quotaKeys[key as keyof typeof quotaKeys], limitOf(field)] as const);
  if (limits.length > 0) declared.addQuota({ entity: { user }, limits: new Map(limits) }, spec.quotas);
  for (const rule of spec.authorization.only('type', 'acls').acls.list()) {
    const fields = rule.only('resource', 'type', 'host', 'operation', 'operations');
    const { type: resourceType, name, patternType } = fields.resource.only('type', 'name', 'patternType');
    addAcls(declared, {
      principal: `User:${user}`,
      type: resourceType.oneOf(resourceTypes),
      name,
      pattern: patternType,
      host: fields.host,
      permission: fields.type,
      operations: fields.operation.isAbsent ? fields.operations : fields.operation,
    });
  }
}

/** Unless the resource names another secret, Strimzi keeps the password in one with the user's name. */
function passwordOf(user: string, password: Field, secrets?: string): Secret | undefined {
  const { name, key } = password.only('valueFrom').valueFrom.only('secretKeyRef').secretKeyRef.only('name', 'key');
  return secrets === undefined ? undefined : secretInFile(join(secrets, name.text(user), key.text('password')));
}
