/** Parsers shared by several formats. */
import { extname } from 'node:path';
import type { AclContent } from '#engine/metadata/acls.ts';
import {
  type AclResource,
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  clusterName,
  operationsOn,
  wildcard,
} from '#engine/security/acl-codes.ts';
import type { DeclaredTopic, DesiredState, GivenSettings, SchemaVersion } from '../desired-state.ts';
import { type Field, readWholeValue } from '../field.ts';
import { type Secret, secretOf } from '../secrets.ts';

export function settingsOf(configs: Field): GivenSettings {
  return new Map(
    Array.from(configs.entries(), ([key, field]): [string, string | Secret] => {
      if (field.isMap) return [key, secretOf(field)];
      if (field.isAbsent) field.refuse('has no value; write "" for an empty one');
      return [key, field.texts().join(',')];
    }),
  );
}

export function topicOf(partitions: Field, replication: Field, configs: GivenSettings): DeclaredTopic {
  return {
    partitions: partitions.wholeNumber(1, 0x7fff_ffff),
    replication: replication.wholeNumber(1, 0x7fff),
    configs,
  };
}

export function principalOf(field: Field): string {
  const text = field.text();
  return /^[^:]+:./.test(text) ? text : field.refuse(`must have the form User:NAME, and is "${text}"`);
}

export function limitOf(field: Field): number {
  const limit = Number(field.text());
  return Number.isFinite(limit) && limit > 0
    ? limit
    : field.refuse(`must be a number above 0, and is "${field.text()}"`);
}

export const resourceTypes = Object.fromEntries(Object.keys(aclResource).map((type) => [type, type as AclResource]));

export interface AclFields {
  readonly principal: string;
  readonly type: AclResource;
  /** Not needed for the cluster resource. */
  readonly name: Field;
  readonly pattern: Field;
  readonly host: Field;
  readonly permission: Field;
  readonly operations: Field;
}

/** Adds one ACL for each operation. */
export function addAcls(declared: DesiredState, fields: AclFields): void {
  const { principal, type, name, operations } = fields;
  const resourceType = aclResource[type];
  const rule: Omit<AclContent, 'operation'> = {
    resourceType,
    resourceName: type === 'Cluster' ? clusterName : name.text() || name.refuse('is empty'),
    patternType: fields.pattern.oneOf<number>({ ...aclPattern, prefix: aclPattern.prefixed }, aclPattern.literal),
    principal,
    host: fields.host.text(wildcard),
    permissionType: fields.permission.oneOf<number>(aclPermission, aclPermission.allow),
  };
  if (operations.list().length === 0) {
    operations.refuse(`is missing; it may name ${[...operationsOn[resourceType]!, 'All'].join(', ')}`);
  }
  for (const each of operations.list()) declared.addAcl({ ...rule, operation: each.oneOf<number>(aclOperation) });
}

const schemaTypes = { AVRO: 'AVRO', JSON: 'JSON', PROTOBUF: 'PROTOBUF' };

/** The type defaults to the one implied by the file extension. */
export function schemaOf(type: Field, file: Field, text?: Field): SchemaVersion {
  if (text !== undefined && !text.isAbsent) {
    if (!file.isAbsent) file.refuse('cannot be combined with schema');
    return { schemaType: type.oneOf(schemaTypes, 'AVRO'), schema: text.text(), references: [] };
  }
  const usual = extname(file.text()) === '.proto' ? 'PROTOBUF' : 'AVRO';
  return { schemaType: type.oneOf(schemaTypes, usual), schema: readWholeValue(file.path()), references: [] };
}

const levels = ['NONE', ...['BACKWARD', 'FORWARD', 'FULL'].flatMap((level) => [level, `${level}_TRANSITIVE`])];

export function compatibilityOf(field: Field): string | undefined {
  return field.isAbsent ? undefined : field.oneOf(Object.fromEntries(levels.map((level) => [level, level])));
}
