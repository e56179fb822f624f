/** Buffers a partition's unsent acknowledgements, and encodes them for a request. */

import { truncateErrorMessage } from '#engine/protocol/dead-letter-headers.ts';
import type { AcknowledgementBatch } from '#engine/protocol/generated/share-acknowledge-request.js';
import type { Init } from '#engine/protocol/types.ts';

/** A gap is an acquired offset without a record, such as a transaction marker or a compacted record. */
export const acknowledgeTypes = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;
export type AcknowledgeType = keyof typeof acknowledgeTypes;

export interface AcknowledgeOptions {
  /** Why the record failed, for its dead letter. Apache Kafka ignores it. */
  readonly message?: string;
  /** A release that does not count against the delivery limit. Apache Kafka counts it. */
  readonly isUncounted?: true;
  /** Called with null once the broker has stored the acknowledgement, or with the error. */
  readonly done?: (error: unknown) => void;
}

interface OffsetRun {
  readonly first: number;
  last: number;
  /** One acknowledge type per offset, or a single type for the whole run. */
  readonly types: number[];
  readonly message?: string | undefined;
  readonly isUncounted?: true | undefined;
}

export class PendingAcknowledgements {
  /** A later acknowledgement replaces an earlier one, because brokers reject duplicate offsets in a request. */
  private readonly types = new Map<number, number>();
  private readonly ranges: OffsetRun[] = [];
  private readonly messages = new Map<number, string>();
  private readonly uncounted = new Set<number>();
  private callbacks: ((error: unknown) => void)[] = [];
  hasRenewal = false;

  /** Renewals, messages and uncounted releases need a ShareAcknowledge request. */
  get canPiggyback(): boolean {
    return !this.hasRenewal && this.messages.size === 0 && this.uncounted.size === 0;
  }

  add(offset: number, type: AcknowledgeType, options?: AcknowledgeOptions): void {
    this.types.set(offset, acknowledgeTypes[type]);
    this.hasRenewal ||= type === 'renew';
    if (options?.message) this.messages.set(offset, truncateErrorMessage(options.message));
    if (options?.isUncounted) this.uncounted.add(offset);
    if (options?.done !== undefined) this.callbacks.push(options.done);
  }

  /** Only the first call counts. */
  settle(error: unknown): void {
    const { callbacks } = this;
    this.callbacks = [];
    for (const done of callbacks) done(error);
  }

  /**
   * Acknowledges offsets that were not delivered to the application. Ranges can be very long, so they are not expanded.
   */
  addRange(first: number, last: number, type: 'gap' | 'release'): void {
    this.ranges.push({ first, last, types: [acknowledgeTypes[type]] });
  }

  /** Sorted by offset, as brokers require. */
  batches(): Init<AcknowledgementBatch>[] {
    const runs: OffsetRun[] = [];
    for (const offset of Float64Array.from(this.types.keys()).sort()) {
      const type = this.types.get(offset)!;
      const run = runs.at(-1);
      const message = this.messages.get(offset);
      const isUncounted = this.uncounted.has(offset) || undefined;
      if (run?.last === offset - 1 && run.message === message && run.isUncounted === isUncounted) {
        run.last = offset;
        run.types.push(type);
      } else runs.push({ first: offset, last: offset, types: [type], message, isUncounted });
    }
    return [...runs, ...this.ranges]
      .sort((a, b) => a.first - b.first)
      .map(({ first, last, types, message, isUncounted }) => ({
        firstOffset: BigInt(first),
        lastOffset: BigInt(last),
        acknowledgeTypes: types.every((type) => type === types[0]) ? types.slice(0, 1) : types,
        errorMessage: message,
        ...(isUncounted && { isUncounted }),
      }));
  }
}
