import type { Uuid } from '../base/brands.ts';
import { type IpAddress, parseAddress } from '../base/host-address.ts';
import type { StandardAcl } from '../metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission, everyUser, wildcard } from './acl-codes.ts';
import { isInNetwork, isNetworkText, type Network, parseNetwork } from './network.ts';

/** The user and the address of a client that asks for a permission. */
export interface Requester {
  /** `User:name` */
  readonly principal: string;
  readonly host: string;
  /** Null if `host` is not an address. */
  readonly address: IpAddress | null;
}

export function requesterAt(principal: string, host: string): Requester {
  return { principal, host, address: parseAddress(host) };
}

/** ACLs by principal, each with the network that its host names; null if that is an address or the wildcard. */
type AclsByPrincipal = Map<string, Map<StandardAcl, Network | null>>;

/** The ACLs for one type of resource. */
class AclsOfType {
  readonly literal = new Map<string, AclsByPrincipal>();
  readonly prefixed = new Map<string, AclsByPrincipal>();
  /** The number of prefixes of each length. A lookup tries only lengths that exist. */
  readonly prefixLengths = new Map<number, number>();
}

/** Operations that are also allowed by an ACL for another operation. Deny ACLs have no such effect. */
const alsoAllowedBy: Readonly<Record<number, ReadonlySet<number>>> = {
  [aclOperation.Describe]: new Set([aclOperation.Read, aclOperation.Write, aclOperation.Delete, aclOperation.Alter]),
  [aclOperation.DescribeConfigs]: new Set([aclOperation.AlterConfigs]),
};

/**
 * Finds ACLs by resource. A decision takes one lookup for each length of prefix in the ACLs, however many ACLs there
 * are.
 */
export class AclIndex {
  private readonly acls = new Map<Uuid, StandardAcl>();
  private readonly types = new Map<number, AclsOfType>();

  get size(): number {
    return this.acls.size;
  }

  values(): IterableIterator<StandardAcl> {
    return this.acls.values();
  }

  set(acl: StandardAcl): void {
    this.delete(acl.id);
    this.acls.set(acl.id, acl);
    const type = this.types.get(acl.resourceType) ?? new AclsOfType();
    this.types.set(acl.resourceType, type);
    const patterns = patternsOf(type, acl);
    let byPrincipal = patterns.get(acl.resourceName);
    if (byPrincipal === undefined) {
      byPrincipal = new Map();
      patterns.set(acl.resourceName, byPrincipal);
      if (patterns === type.prefixed) countLength(type, acl.resourceName.length, 1);
    }
    const known = byPrincipal.get(acl.principal) ?? new Map<StandardAcl, Network | null>();
    byPrincipal.set(acl.principal, known.set(acl, networkOf(acl)));
  }

  delete(id: Uuid): void {
    const acl = this.acls.get(id);
    if (acl === undefined) return;
    this.acls.delete(id);
    const type = this.types.get(acl.resourceType)!;
    const patterns = patternsOf(type, acl);
    const byPrincipal = patterns.get(acl.resourceName)!;
    const same = byPrincipal.get(acl.principal)!;
    same.delete(acl);
    if (same.size > 0) return;
    byPrincipal.delete(acl.principal);
    if (byPrincipal.size > 0) return;
    patterns.delete(acl.resourceName);
    if (patterns === type.prefixed) countLength(type, acl.resourceName.length, -1);
  }

  clear(): void {
    this.acls.clear();
    this.types.clear();
  }

  /** Null if there is no ACL for the resource, for any user. */
  decide(requester: Requester, operation: number, resourceType: number, name: string): boolean | null {
    const type = this.types.get(resourceType);
    if (type === undefined) return null;
    let verdict: boolean | null = null;
    const look = (found: AclsByPrincipal | undefined): boolean => {
      if (found === undefined) return true;
      verdict ??= false;
      const decision = verdictOf(found, requester, operation);
      if (decision !== null) verdict = decision;
      // A deny ACL takes precedence over all allow ACLs.
      return decision !== false;
    };
    if (!look(type.literal.get(name)) || !look(type.literal.get(wildcard))) return false;
    for (const length of type.prefixLengths.keys()) {
      if (length <= name.length && !look(type.prefixed.get(name.slice(0, length)))) return false;
    }
    return verdict;
  }

  /** Whether the ACLs may allow the operation on some resource of the type. */
  mayAllowSome(requester: Requester, operation: number, resourceType: number): boolean {
    const type = this.types.get(resourceType);
    if (type === undefined) return false;
    const about = (patterns: ReadonlyMap<string, AclsByPrincipal>, permission: number): Set<string> =>
      namesWith(patterns, requester, operation, permission);
    const denied = about(type.literal, aclPermission.deny);
    if (denied.has(wildcard)) return false;
    const allowed = about(type.literal, aclPermission.allow);
    if (allowed.has(wildcard)) return true;
    const deniedPrefixes = about(type.prefixed, aclPermission.deny);
    const lengths = new Set(Array.from(deniedPrefixes, (prefix) => prefix.length));
    const isDenied = (name: string): boolean => {
      for (const length of lengths) if (length > 0 && deniedPrefixes.has(name.slice(0, length))) return true;
      return false;
    };
    for (const name of allowed) if (!denied.has(name) && !isDenied(name)) return true;
    for (const prefix of about(type.prefixed, aclPermission.allow)) if (!isDenied(prefix)) return true;
    return false;
  }
}

function patternsOf(type: AclsOfType, { patternType }: StandardAcl): Map<string, AclsByPrincipal> {
  return patternType === aclPattern.prefixed ? type.prefixed : type.literal;
}

function countLength({ prefixLengths }: AclsOfType, length: number, by: number): void {
  const count = (prefixLengths.get(length) ?? 0) + by;
  if (count === 0) prefixLengths.delete(length);
  else prefixLengths.set(length, count);
}

/** False if an ACL denies the operation; null if no ACL applies. */
function verdictOf(found: AclsByPrincipal, requester: Requester, operation: number): boolean | null {
  let isAllowed = false;
  for (const acl of aclsFor(found, requester)) {
    if (acl.permissionType === aclPermission.deny) {
      if (acl.operation === operation || acl.operation === aclOperation.All) return false;
    } else isAllowed ||= allows(acl.operation, operation);
  }
  return isAllowed ? true : null;
}

function allows(allowed: number, operation: number): boolean {
  return allowed === operation || allowed === aclOperation.All || (alsoAllowedBy[operation]?.has(allowed) ?? false);
}

function* aclsFor(
  found: AclsByPrincipal,
  { principal, host, address }: Requester,
): Generator<StandardAcl, void, undefined> {
  for (const user of principal === everyUser ? [everyUser] : [principal, everyUser]) {
    for (const [acl, network] of found.get(user) ?? []) {
      const isIn = network !== null && address !== null && isInNetwork(network, address);
      if (isIn || acl.host === wildcard || acl.host === host) yield acl;
    }
  }
}

/** As in Apache Kafka, an ACL with an invalid network matches no client. */
function networkOf({ host }: StandardAcl): Network | null {
  const network = isNetworkText(host) ? parseNetwork(host) : null;
  return typeof network === 'string' ? null : network;
}

/** The resource names of ACLs with this permission for exactly this operation, or for all. */
function namesWith(
  patterns: ReadonlyMap<string, AclsByPrincipal>,
  requester: Requester,
  operation: number,
  permission: number,
): Set<string> {
  const names = new Set<string>();
  for (const [name, found] of patterns) {
    for (const acl of aclsFor(found, requester)) {
      const isMeant = acl.operation === operation || acl.operation === aclOperation.All;
      if (isMeant && acl.permissionType === permission) names.add(name);
    }
  }
  return names;
}
