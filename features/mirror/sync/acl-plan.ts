/** Plans which of the source's ACLs a mirror creates and deletes locally. Pure. */
import { aclKey } from '#client/acls.ts';
import { fields } from '#engine/base/json-shapes.ts';
import type { Selection } from '#engine/base/mirror-selection.ts';
import type { MirrorStore, MirrorTable } from '#engine/base/mirror-store.ts';
import {
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  everyUser,
  wildcard,
} from '#engine/security/acl-codes.ts';
import { type AclContent, aclProblem } from '#engine/security/acl-filter.ts';
import type { AclLocations } from './acl-locations.ts';
import { isForAllResources, matchedBy, prefixOf } from './acl-names.ts';
import { fenceAcls } from './fence.ts';
import type { Findings } from './findings.ts';

/** The topics or groups of a mirror. */
export interface MirroredNames {
  readonly isSelected: Selection;
  /** The existing mirrored names, sorted. */
  readonly names: readonly string[];
  /** The local, unmirrored names, sorted. No copied ACL may apply to them. */
  readonly outside: readonly string[];
  /** The mirror selects every name with one of these prefixes, including those that do not exist yet. */
  readonly prefixes: readonly string[];
}

export interface AclScope {
  readonly topics: MirroredNames;
  /** Null if the mirror copies no groups. */
  readonly groups: MirroredNames | null;
  /** The mirror's user at the source. It needs no ACLs here, so those that are left out are not reported. */
  readonly ownPrincipal?: string | undefined;
  /** Without it, everything is at the source. */
  readonly locations?: AclLocations;
}

export interface AclChanges {
  readonly create: readonly AclContent[];
  readonly remove: readonly AclContent[];
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(codes).find((name) => codes[name] === code) ?? String(code);
}

function aclText(acl: AclContent, operations = [acl.operation]): string {
  const { permissionType, principal, host, resourceType, resourceName, patternType } = acl;
  const what = `${nameOf(aclPermission, permissionType).toUpperCase()} ${operations.map((each) => nameOf(aclOperation, each)).join(', ')}`;
  const who = host === wildcard ? principal : `${principal} from ${host}`;
  const prefix = patternType === aclPattern.prefixed ? 'prefix ' : '';
  return `The ACL ${what} for ${who} on ${nameOf(aclResource, resourceType)} ${prefix}${resourceName}`;
}

function namesFor({ resourceType }: AclContent, scope: AclScope): MirroredNames | null {
  return { [aclResource.Topic]: scope.topics, [aclResource.Group]: scope.groups }[resourceType] ?? null;
}

export function concernsMirror(acl: AclContent, scope: AclScope): boolean {
  const { resourceType, resourceName, operation } = acl;
  if (resourceType === aclResource.TransactionalId) return true;
  if (resourceType === aclResource.Cluster) return operation === aclOperation.IdempotentWrite;
  const mirrored = namesFor(acl, scope);
  if (mirrored === null) return false;
  if (prefixOf(acl) === null) return mirrored.isSelected(resourceName) && matchedBy(acl, mirrored.outside).length === 0;
  return isForAllResources(acl) || mirrored.isSelected(resourceName) || matchedBy(acl, mirrored.names).length > 0;
}

/**
 * Whether the ACL could affect unmirrored resources. With `allow.everyone.if.no.acl.found`, a wildcard ACL on groups or
 * transactional IDs would lock out this cluster's own applications.
 */
function reachesOutside(acl: AclContent, scope: AclScope): boolean {
  const [prefix, mirrored] = [prefixOf(acl), namesFor(acl, scope)];
  if (prefix === '' && scope.topics.outside.length > 0) return true;
  if (prefix === null || mirrored === null) return false;
  return !mirrored.prefixes.some((each) => prefix.startsWith(each)) || matchedBy(acl, mirrored.outside).length > 0;
}

/** Why the ACL is not created, or null. Brokers that are not super users must keep their own permissions. */
function exclusionOf(acl: AclContent, scope: AclScope, hasClusterAcls: boolean): string | null {
  const { resourceType, permissionType, principal, operation } = acl;
  if (resourceType === aclResource.TransactionalId && reachesOutside(acl, scope))
    return "it would also apply to this cluster's own applications";
  if (resourceType === aclResource.Cluster && !hasClusterAcls) {
    return 'as the first ACL of the cluster resource it could lock out the brokers, and Write on a topic is enough here';
  }
  const deniesAll = permissionType === aclPermission.deny && principal === everyUser && isForAllResources(acl);
  if (deniesAll && operation !== aclOperation.Delete) return 'it would also apply to the brokers of this cluster';
  return aclProblem(acl);
}

/** The ACLs that this cluster should have, by key. */
function wantedAcls(source: readonly AclContent[], local: readonly AclContent[], scope: AclScope, findings: Findings) {
  const [localKeys, fences] = [new Set(local.map(aclKey)), new Set(fenceAcls(source))];
  const hasClusterAcls = local.some(({ resourceType }) => resourceType === aclResource.Cluster);
  const omissions: { readonly acl: AclContent; readonly text: string }[] = [];
  const omit = (acl: AclContent, text: string) => acl.principal === scope.ownPrincipal || omissions.push({ acl, text });
  const copiesOf = (acl: AclContent): AclContent[] => {
    const isHere = localKeys.has(aclKey(acl));
    if (fences.has(acl) || !concernsMirror(acl, scope)) {
      const isOfCluster = acl.resourceType !== aclResource.Topic && acl.resourceType !== aclResource.Group;
      if (isOfCluster && !isHere) omit(acl, 'is not copied: it is not limited to what is mirrored');
      return [];
    }
    if (isHere) return [acl];
    const exclusion = exclusionOf(acl, scope, hasClusterAcls);
    if (exclusion !== null) {
      omit(acl, `is not copied: ${exclusion}`);
      return [];
    }
    if (!reachesOutside(acl, scope)) return [acl];
    omit(acl, 'is copied only for the names that are mirrored');
    // A literal ACL for a group that is named `*` would be the wildcard again.
    const names = matchedBy(acl, namesFor(acl, scope)!.names).filter((name) => name !== wildcard);
    return names.map((resourceName) => ({ ...acl, resourceName, patternType: aclPattern.literal }));
  };
  // Whatever the source denies to an application that has moved is meant to keep it away from there.
  const mayCreate = (acl: AclContent): boolean => {
    const location = scope.locations?.of(acl) ?? 'source';
    if (location === 'source' || localKeys.has(aclKey(acl))) return true;
    if (location === 'moving' && acl.permissionType === aclPermission.allow) return true;
    omit(acl, 'is not copied: it concerns an application that has moved');
    return false;
  };
  const wanted = source.flatMap(copiesOf).filter(mayCreate);
  // ACLs that differ only in their operation share a line.
  for (const same of Map.groupBy(omissions, ({ acl, text }) => `${aclText(acl, [])} ${text}`).values()) {
    const operations = [...new Set(same.map(({ acl }) => acl.operation))].sort((a, b) => a - b);
    findings.skip(`${aclText(same[0]!.acl, operations)} ${same[0]!.text}.`);
  }
  return new Map(wanted.map((acl) => [aclKey(acl), acl]));
}

/**
 * ACLs have no owner, so a local ACL is deleted only if the mirror created it or saw it at the source. Other extra ACLs
 * are this cluster's own.
 */
export class AclPlanner {
  private readonly copied: MirrorTable<object>;

  constructor(store: MirrorStore) {
    this.copied = store.table('acls', fields<object>({}));
  }

  isCopied(acl: AclContent): boolean {
    return this.copied.get(aclKey(acl)) !== undefined;
  }

  plan(source: readonly AclContent[], local: readonly AclContent[], scope: AclScope, findings: Findings): AclChanges {
    const { copied } = this;
    const [sourceKeys, localKeys] = [new Set(source.map(aclKey)), new Set(local.map(aclKey))];
    const wanted = wantedAcls(source, local, scope, findings);
    // A narrowed ACL stays as long as its original, even if the source no longer lists the topic or group.
    const ruleOf = (acl: AclContent) => aclKey({ ...acl, resourceName: '', patternType: aclPattern.literal });
    const broad = Map.groupBy(
      source.filter((acl) => prefixOf(acl) !== null && !wanted.has(aclKey(acl))),
      ruleOf,
    );
    const hasOriginal = (acl: AclContent) =>
      prefixOf(acl) === null && broad.get(ruleOf(acl))?.some((each) => acl.resourceName.startsWith(prefixOf(each)!));
    const remove = local.filter((acl) => {
      if (!this.isCopied(acl)) return false;
      if (sourceKeys.has(aclKey(acl)) || hasOriginal(acl) || !concernsMirror(acl, scope)) return false;
      const isShared = acl.resourceType === aclResource.Topic && matchedBy(acl, scope.topics.outside).length > 0;
      const location = scope.locations?.of(acl) ?? 'source';
      if (!isShared && location === 'source') return true;
      const reason = location === 'moving' ? ' An application that has moved may need it.' : '';
      if (location !== 'here') findings.skip(`${aclText(acl)} exists here, but not at the source.${reason}`);
      return false;
    });
    const create = [...wanted.values()].filter((acl) => !localKeys.has(aclKey(acl)));
    // An ACL is remembered until neither side has it, so a deletion that fails is repeated.
    for (const key of copied.keys()) if (!wanted.has(key) && !localKeys.has(key)) copied.delete(key);
    for (const [key, acl] of wanted) {
      // Brokers may depend on an existing ACL for all resources, or on one for the singleton cluster resource.
      const mayBeNeeded = isForAllResources(acl) || acl.resourceType === aclResource.Cluster;
      if (!localKeys.has(key) || (sourceKeys.has(key) && !mayBeNeeded)) copied.set(key, {});
    }
    findings.count = wanted.size;
    // Order the changes so that no intermediate state allows more than the source. DENY has the lower code.
    return {
      create: create.sort((a, b) => a.permissionType - b.permissionType),
      remove: remove.sort((a, b) => b.permissionType - a.permissionType),
    };
  }
}
