/** The desired cluster state, independent of the file format. */

import type { EntityNames } from '#client/quotas.ts';
import { type AclContent, contentOf } from '#engine/metadata/acls.ts';
import {
  type AclOperation,
  type AclResource,
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  wildcard,
} from '#engine/security/acl-codes.ts';
import type { ScramMechanism } from '#engine/security/sasl/mechanisms.ts';
import { CommandError } from '../common/command-error.ts';
import { entityName } from '../common/text/entity-name.ts';
import type { MirrorOptions } from '../mirror/admin/definitions.ts';
import type { Field } from './field.ts';
import type { Secret } from './secrets.ts';

/** Lists of principals and topics expand to their cross product. */
const maxAcls = 1_000_000;

export type Kind = 'topics' | 'brokers' | 'mirrors' | 'groups' | 'schemas' | 'quotas' | 'users' | 'acls';
export type GivenSettings = ReadonlyMap<string, string | Secret>;

export interface DeclaredTopic {
  /** Undefined: the broker default for a new topic, and unchanged for an existing one. */
  readonly partitions: number | undefined;
  readonly replication: number | undefined;
  readonly configs: GivenSettings;
}

export interface DeclaredUser {
  readonly mechanisms: readonly ScramMechanism[];
  /** If undefined, the user must already exist, and its password is unchanged. */
  readonly password: Secret | undefined;
}

export interface DeclaredMirror {
  readonly options: MirrorOptions;
  /**
   * The contents of a properties file. If undefined, a new mirror has no properties and an existing one keeps its own.
   */
  readonly sourceConfig: Secret | undefined;
}

export interface DeclaredQuota {
  readonly entity: EntityNames;
  readonly limits: ReadonlyMap<string, number>;
}

/** Uses the field names of the schema registry API. */
export interface SchemaVersion {
  readonly schemaType: string;
  readonly schema: string;
  readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  readonly metadata?: object | undefined;
  readonly ruleSet?: object | undefined;
}

export interface DeclaredSubject {
  readonly compatibility: string | undefined;
  /** Oldest first. */
  readonly versions: readonly SchemaVersion[];
}

/** Declarations by name. Each name may be declared only once. */
class DeclarationMap<T> extends Map<string, T> {
  private readonly locations = new Map<string, string>();
  /** Each entry's configs as written in the file, for line numbers in errors. */
  readonly writtenConfigs = new Map<string, Field>();

  declare(name: string, thing: T, at: Field, configs?: Field): void {
    const before = this.locations.get(name);
    if (before !== undefined) throw new CommandError(`${at.place}: ${name} is declared twice; see also ${before}`);
    this.locations.set(name, at.place);
    if (configs !== undefined) this.writtenConfigs.set(name, configs);
    this.set(name, thing);
  }
}

/** Resources of one type, by name or by prefix. */
export type Resources = readonly [type: AclResource, name: string, pattern?: keyof typeof aclPattern];

export class DesiredState {
  /** The resource kinds that the files mention. Only these are pruned. */
  readonly kinds = new Set<Kind>();
  /**
   * The kinds that the files list exhaustively. For other kinds, only what Strimzi or JulieOps would remove is pruned:
   * per-user quotas, SCRAM-SHA-512 credentials, and ACLs of named users.
   */
  readonly complete = new Set<Kind>();
  /** Signs that the files are accidentally incomplete. Any of them makes `--prune --yes` fail. */
  readonly doubts: string[] = [];
  /** Doubts that matter only if a topic would be deleted. */
  readonly topicDeletionWarnings: string[] = [];
  /** Notes on declarations that `apply` ignores. */
  readonly notes: string[] = [];
  readonly topics = new DeclarationMap<DeclaredTopic>();
  /** Topics with these prefixes are never pruned. */
  readonly keptPrefixes: string[] = [];
  readonly keptTopics = new Set<string>();
  /** Their credentials, quotas and ACLs are never pruned. */
  readonly keptPrincipals = new Set<string>();
  readonly brokers = new DeclarationMap<GivenSettings>();
  readonly groups = new DeclarationMap<GivenSettings>();
  readonly mirrors = new DeclarationMap<DeclaredMirror>();
  readonly subjects = new DeclarationMap<DeclaredSubject>();
  readonly quotas = new DeclarationMap<DeclaredQuota>();
  readonly users = new DeclarationMap<DeclaredUser>();
  /** ACLs, keyed by content. */
  readonly rules = new Map<string, AclContent>();

  addComplete(kind: Kind): void {
    this.kinds.add(kind);
    this.complete.add(kind);
  }

  addAcl(rule: AclContent): void {
    this.kinds.add('acls');
    this.rules.set(contentOf(rule), rule);
    if (this.rules.size > maxAcls) throw new CommandError(`the files declare more than ${maxAcls} ACLs`);
  }

  allow(principal: string, operations: readonly (AclOperation | 'All')[], resources: Resources): void {
    this.addComplete('acls');
    const [type, resourceName, pattern = 'literal'] = resources;
    const where = { resourceType: aclResource[type], resourceName, patternType: aclPattern[pattern] };
    const who = { principal, host: wildcard, permissionType: aclPermission.allow };
    for (const operation of operations) this.addAcl({ ...where, ...who, operation: aclOperation[operation] });
  }

  addQuota(quota: DeclaredQuota, at: Field): void {
    this.kinds.add('quotas');
    this.quotas.declare(entityName(quota.entity), quota, at);
  }
}
