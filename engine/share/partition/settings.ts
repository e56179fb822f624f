import { backoffDelayMs } from '../../base/backoff.ts';

/** The configuration of a share group, as the leaders of its partitions use it. */
export interface ShareSettings {
  readonly lockMs: number;
  readonly deliveryLimit: number;
  readonly maxLocks: number;
  readonly mayRenew: boolean;
  readonly readsCommitted: boolean;
  /** Where a share partition without state begins: at the start or end of the log, or this many milliseconds ago. */
  readonly reset: 'earliest' | 'latest' | number;
  /** The backoff after the first failed delivery, or 0 for none. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** If null, undeliverable records are only archived. */
  readonly deadLetterTopic: string | null;
  /** Dead letters for this topic are dropped if they would otherwise stall their partition. */
  readonly bestEffortTopic: string | null;
  /**
   * Whether the state `archiving` may be stored. If not, a record is stored as available until its dead letter is
   * written, and a new leader may deliver it again.
   */
  readonly storesArchiving: boolean;
  readonly copiesDeadLetters: boolean;
}

/** The backoff doubles with each failed delivery. */
export function redeliveryDelayMs({ backoffMs, backoffMaxMs }: ShareSettings, deliveryCount: number): number {
  return deliveryCount === 0 ? 0 : backoffDelayMs(backoffMs, backoffMaxMs, deliveryCount - 1);
}
