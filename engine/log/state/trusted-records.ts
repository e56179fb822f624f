import type { Segment } from '../segments/segment.ts';

/** An appended batch was verified, and the kernel keeps it in memory for at least this long. */
export const freshMs = 4000;
/** A cached page may be evicted and read from the disk again, so a verification is trusted only for this long. */
export const verifiedMs = 10_000;
/** Readers at this many places of a log do not displace each other's ranges. */
const maxRanges = 4;

interface VerifiedRange {
  readonly segment: Segment;
  readonly fromBytes: number;
  toBytes: number;
  /** When its first bytes were verified. */
  readonly sinceMs: number;
}

/** The wall clock may have been set back. */
const isWithin = (ageMs: number, limitMs: number): boolean => ageMs >= 0 && ageMs <= limitMs;

/** Which records of a log a consumer may get without a check of their CRC. */
export class TrustedRecords {
  /** The records from each of these offsets on were appended at or after its time. */
  private olderOffset = Number.POSITIVE_INFINITY;
  private olderMs = Number.NEGATIVE_INFINITY;
  private newerOffset = Number.POSITIVE_INFINITY;
  private newerMs = Number.NEGATIVE_INFINITY;
  private ranges: VerifiedRange[] | null = null;

  noteAppend(offset: number, nowMs: number): void {
    if (isWithin(nowMs - this.newerMs, freshMs / 2)) return;
    this.olderOffset = this.newerOffset;
    this.olderMs = this.newerMs;
    this.newerOffset = offset;
    this.newerMs = nowMs;
  }

  /** True for all records of the last `freshMs / 2`, and for none from before the last `freshMs`. */
  isFresh(offset: number, nowMs: number): boolean {
    return (
      (offset >= this.newerOffset && isWithin(nowMs - this.newerMs, freshMs)) ||
      (offset >= this.olderOffset && isWithin(nowMs - this.olderMs, freshMs))
    );
  }

  isVerified(segment: Segment, fromBytes: number, toBytes: number, nowMs: number): boolean {
    return this.current(nowMs).some(
      (range) => range.segment === segment && range.fromBytes <= fromBytes && toBytes <= range.toBytes,
    );
  }

  noteVerified(segment: Segment, fromBytes: number, toBytes: number, nowMs: number): void {
    const ranges = this.current(nowMs);
    const before = ranges.find(
      (range) => range.segment === segment && range.fromBytes <= fromBytes && fromBytes <= range.toBytes,
    );
    if (before === undefined)
      this.ranges = [{ segment, fromBytes, toBytes, sinceMs: nowMs }, ...ranges].slice(0, maxRanges);
    else before.toBytes = Math.max(before.toBytes, toBytes);
  }

  private current(nowMs: number): VerifiedRange[] {
    return this.ranges?.filter(({ sinceMs }) => isWithin(nowMs - sinceMs, verifiedMs)) ?? [];
  }
}
