import { limits } from '../base/limits.ts';
import type { ListenerSettings } from '../connections/listener-settings.ts';
import type { ShardDelta } from '../metadata/delta.ts';
import { ConnectionRate } from '../net/connection-rate.ts';
import { auditOf } from '../security/audit.ts';
import { Authorizer } from '../security/authorizer.ts';
import { authorizerSettings } from '../security/authorizer-settings.ts';
import { QuotaCells } from '../security/quota-cells.ts';
import { Quotas } from '../security/quotas.ts';
import type { ShardConfig } from './shard-config.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';

/** The authorizer and the quotas of one shard. */
export class ShardAccess {
  /** Absent if authorization is disabled. */
  readonly authorizer: Authorizer | undefined;
  readonly quotas: Quotas;
  readonly events: ShardEnvironment['events'];
  private readonly cells: QuotaCells;
  private readonly rateDelayMs: () => number;

  constructor(start: ShardStart, { sharedMs, openLog, events, lookUp }: ShardEnvironment, config: ShardConfig) {
    this.events = events;
    const settings = authorizerSettings(config.fixed);
    this.authorizer =
      settings === null ? undefined : new Authorizer(settings, auditOf(config.fixed.values, openLog, events));
    const burstMs = (config.number('quota.window.num') - 1) * config.number('quota.window.size.seconds') * 1000;
    this.rateDelayMs = connectionDelays(config, start.connectionRate, sharedMs, burstMs);
    this.cells = new QuotaCells(start.quotaCells, sharedMs, burstMs);
    this.quotas = new Quotas(this.cells, lookUp);
  }

  apply({ acls, quotas }: ShardDelta): void {
    if (acls !== null) this.authorizer?.apply(acls);
    if (quotas !== null) this.quotas.apply(quotas);
  }

  /** How long a new connection is throttled. -1: too long, so it is closed. */
  delayMs(address: string, listener: ListenerSettings): number {
    const ofListener = this.listenerDelayMs(listener);
    if (ofListener < 0) return ofListener;
    const turnMs = this.rateDelayMs();
    return turnMs < 0 ? turnMs : Math.max(turnMs, ofListener, this.quotas.connect(address));
  }

  /** A connection that is closed is not counted, or a flood would delay later ones for hours. */
  private listenerDelayMs({ listenerName, maxConnectionRate }: ListenerSettings): number {
    if (maxConnectionRate === undefined) return 0;
    const [key, perSecond] = [`listener ${listenerName}`, Math.max(1, maxConnectionRate)];
    return this.cells.wait(key, perSecond) > limits.connectionWaitMs ? -1 : this.cells.use(key, 1, perSecond);
  }
}

/**
 * Returns a function that computes the next connection's delay under `max.connection.creation.rate`. The limit is
 * shared by all shards. Up to `burstMs` of unused rate accumulates, which allows a burst.
 */
function connectionDelays(
  config: ShardConfig,
  shared: SharedArrayBuffer,
  sharedMs: () => number,
  burstMs: number,
): () => number {
  const rate = new ConnectionRate(shared, sharedMs);
  return () => rate.take(config.number('max.connection.creation.rate'), burstMs);
}
