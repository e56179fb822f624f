import { addressBytes, type HostLookup, normalizeAddress } from '../base/host-address.ts';

/**
 * Per-IP quotas. An entity may be an address in any notation or a host name. If several resolve to the same address,
 * the lowest limit applies.
 */
export class AddressQuotas {
  private readonly lookUp: HostLookup;
  private readonly limits = new Map<string, number>();
  /** The address of each entity, and the entities of each address. */
  private readonly addresses = new Map<string, string>();
  private readonly entities = new Map<string, Set<string>>();

  constructor(lookUp: HostLookup) {
    this.lookUp = lookUp;
  }

  set(entity: string, perSecond: number): void {
    const isKnown = this.limits.has(entity);
    this.limits.set(entity, perSecond);
    if (isKnown) return;
    if (addressBytes(entity) !== null) this.setAddress(entity, normalizeAddress(entity));
    else {
      this.lookUp(entity, (address) => {
        if (this.limits.has(entity)) this.setAddress(entity, normalizeAddress(address));
      });
    }
  }

  delete(entity: string): void {
    this.limits.delete(entity);
    this.removeAddress(entity);
  }

  clear(): void {
    for (const map of [this.limits, this.addresses, this.entities]) map.clear();
  }

  /** Null if the address has no limit of its own. */
  limitOf(address: string): number | null {
    const entities = this.entities.get(address);
    return entities === undefined ? null : Math.min(...Array.from(entities, (entity) => this.limits.get(entity)!));
  }

  private setAddress(entity: string, address: string): void {
    this.removeAddress(entity);
    this.addresses.set(entity, address);
    const entities = this.entities.get(address) ?? new Set<string>();
    this.entities.set(address, entities.add(entity));
  }

  private removeAddress(entity: string): void {
    const address = this.addresses.get(entity);
    if (address === undefined) return;
    this.addresses.delete(entity);
    const entities = this.entities.get(address)!;
    entities.delete(entity);
    if (entities.size === 0) this.entities.delete(address);
  }
}
