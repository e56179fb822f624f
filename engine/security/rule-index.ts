import type { Uuid } from '../base/brands.ts';
import { addressBytes } from '../base/host-address.ts';
import type { AccessRule } from '../metadata/access-rules.ts';
import { aclOperation, aclPattern, aclPermission, everyUser, wildcard } from './acl-codes.ts';
import { isInNetwork, isNetworkText, type Network, parseNetwork } from './network.ts';

/** The user and the address of a client that asks for a permission. */
export interface Asker {
  /** `User:name` */
  readonly principal: string;
  readonly host: string;
  /** The bytes of `host`; null if it is not an address. */
  readonly address: Uint8Array | null;
}

export function askerAt(principal: string, host: string): Asker {
  return { principal, host, address: addressBytes(host) };
}

/** ACLs by principal, each with the network that its host names; null if that is an address or the wildcard. */
type Rules = Map<string, Map<AccessRule, Network | null>>;

/** The ACLs for one type of resource. */
class RulesOfType {
  readonly literal = new Map<string, Rules>();
  readonly prefixed = new Map<string, Rules>();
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
export class RuleIndex {
  private readonly rules = new Map<Uuid, AccessRule>();
  private readonly types = new Map<number, RulesOfType>();

  get size(): number {
    return this.rules.size;
  }

  values(): IterableIterator<AccessRule> {
    return this.rules.values();
  }

  set(rule: AccessRule): void {
    this.delete(rule.id);
    this.rules.set(rule.id, rule);
    const type = this.types.get(rule.resourceType) ?? new RulesOfType();
    this.types.set(rule.resourceType, type);
    const patterns = patternsOf(type, rule);
    let byPrincipal = patterns.get(rule.resourceName);
    if (byPrincipal === undefined) {
      byPrincipal = new Map();
      patterns.set(rule.resourceName, byPrincipal);
      if (patterns === type.prefixed) countLength(type, rule.resourceName.length, 1);
    }
    const known = byPrincipal.get(rule.principal) ?? new Map<AccessRule, Network | null>();
    byPrincipal.set(rule.principal, known.set(rule, networkOf(rule)));
  }

  delete(id: Uuid): void {
    const rule = this.rules.get(id);
    if (rule === undefined) return;
    this.rules.delete(id);
    const type = this.types.get(rule.resourceType)!;
    const patterns = patternsOf(type, rule);
    const byPrincipal = patterns.get(rule.resourceName)!;
    const same = byPrincipal.get(rule.principal)!;
    same.delete(rule);
    if (same.size > 0) return;
    byPrincipal.delete(rule.principal);
    if (byPrincipal.size > 0) return;
    patterns.delete(rule.resourceName);
    if (patterns === type.prefixed) countLength(type, rule.resourceName.length, -1);
  }

  clear(): void {
    this.rules.clear();
    this.types.clear();
  }

  /** Null if there is no ACL for the resource, for any user. */
  decide(asker: Asker, operation: number, resourceType: number, name: string): boolean | null {
    const type = this.types.get(resourceType);
    if (type === undefined) return null;
    let verdict: boolean | null = null;
    const look = (found: Rules | undefined): boolean => {
      if (found === undefined) return true;
      verdict ??= false;
      const response = verdictOf(found, asker, operation);
      if (response !== null) verdict = response;
      // A deny ACL takes precedence over all allow ACLs.
      return response !== false;
    };
    if (!look(type.literal.get(name)) || !look(type.literal.get(wildcard))) return false;
    for (const length of type.prefixLengths.keys()) {
      if (length <= name.length && !look(type.prefixed.get(name.slice(0, length)))) return false;
    }
    return verdict;
  }

  /** Whether the ACLs may allow the operation on some resource of the type. */
  mayAllowSome(asker: Asker, operation: number, resourceType: number): boolean {
    const type = this.types.get(resourceType);
    if (type === undefined) return false;
    const about = (patterns: ReadonlyMap<string, Rules>, permission: number): Set<string> =>
      namesWith(patterns, asker, operation, permission);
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

function patternsOf(type: RulesOfType, { patternType }: AccessRule): Map<string, Rules> {
  return patternType === aclPattern.prefixed ? type.prefixed : type.literal;
}

function countLength({ prefixLengths }: RulesOfType, length: number, by: number): void {
  const count = (prefixLengths.get(length) ?? 0) + by;
  if (count === 0) prefixLengths.delete(length);
  else prefixLengths.set(length, count);
}

/** False if an ACL denies the operation; null if no ACL applies. */
function verdictOf(found: Rules, asker: Asker, operation: number): boolean | null {
  let isAllowed = false;
  for (const rule of rulesFor(found, asker)) {
    if (rule.permissionType === aclPermission.deny) {
      if (rule.operation === operation || rule.operation === aclOperation.All) return false;
    } else isAllowed ||= allows(rule.operation, operation);
  }
  return isAllowed ? true : null;
}

function allows(allowed: number, operation: number): boolean {
  return allowed === operation || allowed === aclOperation.All || (alsoAllowedBy[operation]?.has(allowed) ?? false);
}

function* rulesFor(found: Rules, { principal, host, address }: Asker): Generator<AccessRule, void, undefined> {
  for (const user of principal === everyUser ? [everyUser] : [principal, everyUser]) {
    for (const [rule, network] of found.get(user) ?? []) {
      const isIn = network !== null && address !== null && isInNetwork(network, address);
      if (isIn || rule.host === wildcard || rule.host === host) yield rule;
    }
  }
}

/** As in Apache Kafka, an ACL with an invalid network matches no client. */
function networkOf({ host }: AccessRule): Network | null {
  const network = isNetworkText(host) ? parseNetwork(host) : null;
  return typeof network === 'string' ? null : network;
}

/** The resource names of ACLs with this permission for exactly this operation, or for all. */
function namesWith(
  patterns: ReadonlyMap<string, Rules>,
  asker: Asker,
  operation: number,
  permission: number,
): Set<string> {
  const names = new Set<string>();
  for (const [name, found] of patterns) {
    for (const rule of rulesFor(found, asker)) {
      const isMeant = rule.operation === operation || rule.operation === aclOperation.All;
      if (isMeant && rule.permissionType === permission) names.add(name);
    }
  }
  return names;
}
