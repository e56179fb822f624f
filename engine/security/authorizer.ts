import { accessLimits as limits } from '../base/limits.ts';
import type { AclChange, StandardAcl } from '../metadata/acls.ts';
import type { Access, AuditMode } from './access.ts';
import { type AclOperation, type AclResource, aclOperation, aclResource } from './acl-codes.ts';
import { AclIndex, type Requester, requesterAt } from './acl-index.ts';
import type { Identity } from './identity.ts';
import { principalText } from './principal.ts';

export interface AuthorizerSettings {
  /** `User:name`. These users may do everything. */
  readonly superUsers: ReadonlySet<string>;
  /** Whether every client may use resources without ACLs. */
  readonly allowsIfNoAclFound: boolean;
}

/** A decision, for the audit log. */
export interface AuditedDecision {
  readonly principal: string;
  readonly host: string;
  readonly operation: AclOperation;
  readonly resource: AclResource;
  readonly name: string;
  readonly isAllowed: boolean;
}

/**
 * Decides what clients may do, as Apache Kafka's StandardAuthorizer does: a deny ACL takes precedence over all allow
 * ACLs, and an operation without an allow ACL is denied. Decisions are cached until the ACLs change.
 */
export class Authorizer {
  readonly settings: AuthorizerSettings;
  /** Grows whenever the ACLs change. */
  version = 0;
  private readonly acls = new AclIndex();
  private readonly audit: ((decision: AuditedDecision) => void) | undefined;
  /** By address and principal, and by the identity object of each connection. */
  private readonly clients = new Map<string, ClientAccess>();
  private readonly identities = new WeakMap<Identity, ClientAccess>();
  /** The clients with cached decisions, and the number of those decisions. */
  private readonly cachingClients = new Set<ClientAccess>();
  private cachedCount = 0;
  private loaded = false;

  constructor(settings: AuthorizerSettings, audit?: (decision: AuditedDecision) => void) {
    this.settings = settings;
    this.audit = audit;
  }

  /** False until the ACLs have been read from the metadata. Until then, only super users may do anything. */
  get isLoaded(): boolean {
    return this.loaded;
  }

  isSuperUser({ principal }: Identity): boolean {
    return this.settings.superUsers.has(principalText(principal));
  }

  currentAcls(): Iterable<StandardAcl> {
    return this.acls.values();
  }

  apply({ all, set, removed }: AclChange): void {
    if (all) this.acls.clear();
    for (const id of removed) this.acls.delete(id);
    for (const acl of set) this.acls.set(acl);
    this.loaded = true;
    this.version += 1;
    this.forget();
  }

  /** The permissions of a client. They follow ACL changes. */
  accessOf(identity: Identity): Access {
    let access = this.identities.get(identity);
    if (access === undefined) {
      access = this.accessOfClient(principalText(identity.principal), identity.host);
      this.identities.set(identity, access);
    }
    return access;
  }

  private accessOfClient(principal: string, host: string): ClientAccess {
    const key = `${host} ${principal}`;
    const known = this.clients.get(key);
    if (known !== undefined) return known;
    if (this.clients.size >= limits.clients) this.clients.clear();
    const access = new ClientAccess(this, requesterAt(principal, host));
    this.clients.set(key, access);
    return access;
  }

  /** Evaluates the ACLs, bypassing the cache. */
  decide(requester: Requester, operation: AclOperation, resource: AclResource, name: string): boolean {
    const { superUsers, allowsIfNoAclFound } = this.settings;
    if (superUsers.has(requester.principal)) return true;
    if (!this.loaded) return false;
    return this.acls.decide(requester, aclOperation[operation], aclResource[resource], name) ?? allowsIfNoAclFound;
  }

  decideSome(requester: Requester, operation: AclOperation, resource: AclResource): boolean {
    // As in Apache Kafka, a made-up name stands for all resources without ACLs.
    if (this.decide(requester, operation, resource, 'hardcode')) return true;
    return this.loaded && this.acls.mayAllowSome(requester, aclOperation[operation], aclResource[resource]);
  }

  /** Caches a decision until the ACLs change, or until the cache is full. */
  keep(client: ClientAccess, code: number, name: string, isAllowed: boolean): void {
    if (name.length > limits.nameLength) return;
    if (this.cachedCount >= limits.decisions) this.forget();
    this.cachedCount += 1;
    this.cachingClients.add(client);
    client.keep(code, name, isAllowed);
  }

  record(requester: Requester, operation: AclOperation, resource: AclResource, name: string, isAllowed: boolean): void {
    this.audit?.({ principal: requester.principal, host: requester.host, operation, resource, name, isAllowed });
  }

  private forget(): void {
    for (const client of this.cachingClients) client.forget();
    this.cachingClients.clear();
    this.cachedCount = 0;
  }
}

/** The decisions about one user at one address. */
class ClientAccess implements Access {
  readonly isFree = false;
  private readonly authorizer: Authorizer;
  private readonly requester: Requester;
  /** By operation and type of resource, then by name. */
  private decisions = new Map<number, Map<string, boolean>>();

  constructor(authorizer: Authorizer, requester: Requester) {
    this.authorizer = authorizer;
    this.requester = requester;
  }

  allows(operation: AclOperation, resource: AclResource, name: string, audited: AuditMode = 'always'): boolean {
    const { authorizer, requester } = this;
    const code = codeOf(operation, resource);
    let isAllowed = this.decisions.get(code)?.get(name);
    if (isAllowed === undefined) {
      isAllowed = authorizer.decide(requester, operation, resource, name);
      authorizer.keep(this, code, name, isAllowed);
    }
    if (audited === 'always' || (audited === 'ifAllowed' && isAllowed)) {
      authorizer.record(requester, operation, resource, name, isAllowed);
    }
    return isAllowed;
  }

  allowsSome(operation: AclOperation, resource: AclResource): boolean {
    const { authorizer, requester } = this;
    const code = codeOf(operation, resource) | anyResourceFlag;
    let isAllowed = this.decisions.get(code)?.get('');
    if (isAllowed === undefined) {
      isAllowed = authorizer.decideSome(requester, operation, resource);
      authorizer.keep(this, code, '', isAllowed);
    }
    if (isAllowed) authorizer.record(requester, operation, resource, '*', isAllowed);
    return isAllowed;
  }

  keep(code: number, name: string, isAllowed: boolean): void {
    const byName = this.decisions.get(code);
    if (byName === undefined) this.decisions.set(code, new Map([[name, isAllowed]]));
    else byName.set(name, isAllowed);
  }

  forget(): void {
    this.decisions = new Map();
  }
}

const anyResourceFlag = 1 << 8;

function codeOf(operation: AclOperation, resource: AclResource): number {
  return (aclOperation[operation] << 4) | aclResource[resource];
}
