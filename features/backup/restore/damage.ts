/** Finds the segments that a restore cannot use, before it writes anything. */

import pMap from 'p-map';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { checkSegment } from '../check-segment.ts';
import type { BackupDestination } from '../format/destination.ts';
import type { SegmentEntry } from '../format/manifest.ts';
import type { BackedUpPartition } from './source.ts';

/** With more partitions than this, listing the whole destination takes fewer requests than listing each. */
const maxSeparateListings = 64;
const segmentsAtOnce = 4;

/** The cause for each damaged segment. */
export type Damage = Map<SegmentEntry, string>;

export interface Checks {
  /** A plain copy reads neither the indexes nor the producer snapshots. */
  readonly needsIndexes: boolean;
  /** Also read every segment, and compare its checksums. */
  readonly reads: boolean;
}

export async function findDamage(place: BackupDestination, sources: readonly BackedUpPartition[], checks: Checks) {
  const sizes = new Map<string, number>();
  const used = sources.filter(({ history }) => history.segments.length > 0);
  const listings =
    used.length > maxSeparateListings ? [null] : used.map((each) => each.stored(each.history.segments[0]!));
  await pMap(
    listings,
    async (partition) => {
      for await (const { key, sizeBytes } of place.segments.list(partition)) sizes.set(key, sizeBytes);
    },
    { concurrency: requestsAtOnce },
  );
  const damage: Damage = new Map();
  const all = used.flatMap((source) =>
    source.history.segments.map((entry) => ({ entry, stored: source.stored(entry) })),
  );
  await pMap(
    all,
    async ({ entry, stored }) => {
      const keys = place.segments.keysOf(stored).filter((key) => checks.needsIndexes || !key.endsWith('.indexes'));
      const listed = keys.map((key) => validationError(key, sizes.get(key), entry)).find((each) => each !== null);
      const fault = listed ?? (checks.reads ? await checkSegment(place.segments, stored, entry, () => {}) : null);
      if (fault !== null) damage.set(entry, fault);
    },
    { concurrency: segmentsAtOnce },
  );
  return damage;
}

function validationError(key: string, sizeBytes: number | undefined, entry: SegmentEntry): string | null {
  if (sizeBytes === undefined) return `${key} is missing`;
  if (sizeBytes === 0) return `${key} is empty`;
  // A copy from tiered storage may be compressed.
  const hasKnownSize = key.endsWith('.log') && entry.checksums !== null;
  return hasKnownSize && sizeBytes !== entry.sizeBytes ? `${key} has ${sizeBytes} of ${entry.sizeBytes} bytes` : null;
}
