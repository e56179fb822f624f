import type { HostLookup } from '../base/host-address.ts';
import { type ClientQuota, entityOf, type QuotaChange, type QuotaEntity } from '../metadata/client-quotas.ts';
import { AddressQuotas } from './address-quotas.ts';
import { type QuotaKey, quotaEntity } from './quota-keys.ts';

/** The properties by which quotas distinguish clients. */
export interface QuotaClient {
  /** The name of its principal. */
  readonly user: string;
  readonly clientId: string;
}

/** A limit, and the clients that share it. */
export interface QuotaLimit {
  readonly perSecond: number;
  /** A key that is the same for all clients that share the limit. */
  readonly sharedBy: string;
}

const { user: userType, client: clientType, ip: ipType } = quotaEntity;

/** The quotas of a cluster. */
export class QuotaTable {
  /** By key, then by entity. */
  private readonly quotas = new Map<string, Map<string, ClientQuota>>();
  private readonly addresses: AddressQuotas;

  constructor(lookUp: HostLookup = () => {}) {
    this.addresses = new AddressQuotas(lookUp);
  }

  apply({ all, set, removed }: QuotaChange): void {
    if (all) {
      this.quotas.clear();
      this.addresses.clear();
    }
    for (const { key, entity } of removed) {
      const address = addressIn(entity);
      if (address !== null) this.addresses.delete(address);
      const ofKey = this.quotas.get(key);
      ofKey?.delete(textOf(entity));
      if (ofKey?.size === 0) this.quotas.delete(key);
    }
    for (const quota of set) {
      const address = addressIn(quota.entity);
      if (address !== null) this.addresses.set(address, quota.value);
      const ofKey = this.quotas.get(quota.key) ?? new Map<string, ClientQuota>();
      this.quotas.set(quota.key, ofKey);
      ofKey.set(textOf(quota.entity), quota);
    }
  }

  /** Whether any client has a quota of this kind. */
  has(key: QuotaKey): boolean {
    return this.quotas.has(key);
  }

  get limitsRequests(): boolean {
    return this.quotas.size > 0;
  }

  *values(): Generator<ClientQuota, void, undefined> {
    for (const ofKey of this.quotas.values()) yield* ofKey.values();
  }

  /** The limit of a client. As in Apache Kafka, the most specific entity with a quota counts. */
  limitOf(key: QuotaKey, { user, clientId }: QuotaClient): QuotaLimit | null {
    const ofKey = this.quotas.get(key);
    if (ofKey === undefined) return null;
    for (const { entity, ofUser, ofClient } of entitiesOf(user, clientId)) {
      const found = ofKey.get(entity);
      if (found === undefined) continue;
      const sharedBy = JSON.stringify([key, ofUser ? user : null, ofClient ? clientId : null]);
      return { perSecond: found.value, sharedBy };
    }
    return null;
  }

  /** The limit for connections from an address. */
  limitOfAddress(address: string): QuotaLimit | null {
    const ofAll = this.quotas.get('connection_creation_rate')?.get(defaultAddress)?.value;
    const perSecond = this.addresses.limitOf(address) ?? ofAll;
    return perSecond === undefined ? null : { perSecond, sharedBy: `${ipType} ${address}` };
  }
}

/** The address of an IP entity, or null for other entities. IP entities have only a connection rate quota. */
function addressIn(entity: QuotaEntity): string | null {
  const [type, name] = entity[0]!;
  return type === ipType ? name : null;
}

interface Candidate {
  readonly entity: string;
  /** Whether each user, and each client id, has a limit of its own. */
  readonly ofUser: boolean;
  readonly ofClient: boolean;
}

function entitiesOf(user: string, clientId: string): readonly Candidate[] {
  const each = (ofUser: string | null | undefined, ofClient: string | null | undefined): Candidate => ({
    entity: textOf([
      ...(ofClient === undefined ? [] : [[clientType, ofClient] as const]),
      ...(ofUser === undefined ? [] : [[userType, ofUser] as const]),
    ]),
    ofUser: ofUser !== undefined,
    ofClient: ofClient !== undefined,
  });
  return [
    each(user, clientId),
    each(user, null),
    each(user, undefined),
    each(null, clientId),
    each(null, null),
    each(null, undefined),
    each(undefined, clientId),
    each(undefined, null),
  ];
}

function textOf(entity: QuotaEntity): string {
  return JSON.stringify(entity);
}

const defaultAddress = textOf(entityOf([{ entityType: ipType, entityName: null }]));
