/** Acknowledgements of one partition that are not sent yet, and their form in a request. */
import type { AcknowledgementBatch } from '../../engine/protocol/generated/share-acknowledge-request.js';
import type { Init } from '../../engine/protocol/types.ts';

/** A gap is an offset that was locked and holds no record: a marker of a transaction, or what compaction removed. */
export const acknowledgeTypes = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;
export type AcknowledgeType = keyof typeof acknowledgeTypes;

interface OffsetRun {
  readonly first: number;
  last: number;
  /** One for each offset, or one for all. */
  readonly types: number[];
}

export class PendingAcknowledgements {
  /** A later word about an offset replaces an earlier one: brokers refuse a request that names an offset twice. */
  private readonly types = new Map<number, number>();
  private readonly ranges: OffsetRun[] = [];
  hasRenewal = false;

  add(offset: number, type: AcknowledgeType): void {
    this.types.set(offset, acknowledgeTypes[type]);
    this.hasRenewal ||= type === 'renew';
  }

  /** For offsets of which no record was handed out. A range may be very long, so it is not taken apart. */
  addRange(first: number, last: number, type: 'gap' | 'release'): void {
    this.ranges.push({ first, last, types: [acknowledgeTypes[type]] });
  }

  /** By rising offset, as brokers demand. */
  batches(): Init<AcknowledgementBatch>[] {
    const runs: OffsetRun[] = [];
    for (const offset of Float64Array.from(this.types.keys()).sort()) {
      const type = this.types.get(offset)!;
      const run = runs.at(-1);
      if (run?.last === offset - 1) {
        run.last = offset;
        run.types.push(type);
      } else runs.push({ first: offset, last: offset, types: [type] });
    }
    return [...runs, ...this.ranges]
      .sort((a, b) => a.first - b.first)
      .map(({ first, last, types }) => ({
        firstOffset: BigInt(first),
        lastOffset: BigInt(last),
        acknowledgeTypes: types.every((type) => type === types[0]) ? types.slice(0, 1) : types,
      }));
  }
}
