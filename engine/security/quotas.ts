import type { HostLookup } from '../base/host-address.ts';
import { quotaLimits } from '../base/limits.ts';
import type { ClientQuota, QuotaChange } from '../metadata/client-quotas.ts';
import type { QuotaCells } from './quota-cells.ts';
import type { QuotaKey } from './quota-keys.ts';
import { type QuotaClient, type QuotaLimit, QuotaTable } from './quota-table.ts';
import { QuotaUsage } from './quota-usage.ts';

/** A client without unused quota may still take this share of a burst, so that it is throttled instead of polling. */
const minShareOfBurst = 0.1;

/** The quotas of a cluster, and their use by the clients of this node. Nothing is counted if there are no quotas. */
export class Quotas {
  readonly usage = new QuotaUsage();
  private readonly table: QuotaTable;
  private readonly cells: QuotaCells;
  /** Caches resolved limits until the quotas change. */
  private readonly limitCache = new Map<string, QuotaLimit | null>();

  /** Without `lookUp`, quotas of hosts that are given by name rather than by address have no effect. */
  constructor(cells: QuotaCells, lookUp?: HostLookup) {
    this.cells = cells;
    this.table = new QuotaTable(lookUp);
  }

  apply(change: QuotaChange): void {
    this.table.apply(change);
    this.limitCache.clear();
  }

  values(): Iterable<ClientQuota> {
    return this.table.values();
  }

  /** Whether any quota exists, so that requests must be counted. */
  get limitsRequests(): boolean {
    return this.table.limitsRequests;
  }

  nowMs(): number {
    return this.cells.nowMs();
  }

  /** Whether any client has a quota of this kind. */
  has(key: QuotaKey): boolean {
    return this.table.has(key);
  }

  /** Records a client's usage, and returns its throttle time in milliseconds. */
  use(key: QuotaKey, client: QuotaClient, amount: number): number {
    const limit = this.table.has(key) ? this.limitOf(key, client) : null;
    if (limit === null) return 0;
    const waitMs = this.cells.use(limit.sharedBy, amount, limit.perSecond);
    const throttleMs = key === 'request_percentage' ? Math.min(waitMs, quotaLimits.longestRequestWaitMs) : waitMs;
    this.usage.record(limit.sharedBy, amount, throttleMs, this.nowMs());
    return waitMs;
  }

  /** A client's remaining throttle time from earlier usage. */
  wait(key: QuotaKey, client: QuotaClient): number {
    const limit = this.table.has(key) ? this.limitOf(key, client) : null;
    return limit === null ? 0 : this.cells.wait(limit.sharedBy, limit.perSecond);
  }

  /** Records a new connection from an address, and returns its throttle time. */
  connect(address: string): number {
    const limit = this.table.has('connection_creation_rate') ? this.table.limitOfAddress(address) : null;
    return limit === null ? 0 : this.cells.use(limit.sharedBy, 1, limit.perSecond);
  }

  /** The maximum that a client may use now: a whole number of at least 1, or Infinity without a quota. */
  burst(key: QuotaKey, client: QuotaClient): number {
    const limit = this.table.has(key) ? this.limitOf(key, client) : null;
    if (limit === null) return Number.POSITIVE_INFINITY;
    const { cells } = this;
    const allowedMs = Math.max(cells.unusedMs(limit.sharedBy, limit.perSecond), cells.burstMs * minShareOfBurst);
    return Math.max(1, Math.floor((limit.perSecond * allowedMs) / 1000));
  }

  private limitOf(key: QuotaKey, client: QuotaClient): QuotaLimit | null {
    const name = `${key} ${client.user.length} ${client.user} ${client.clientId}`;
    const known = this.limitCache.get(name);
    if (known !== undefined) return known;
    const limit = this.table.limitOf(key, client);
    if (name.length > quotaLimits.knownNameLength) return limit;
    if (this.limitCache.size >= quotaLimits.knownLimits) this.limitCache.clear();
    this.limitCache.set(name, limit);
    return limit;
  }
}
