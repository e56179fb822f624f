import { StoreError } from '../base/object-store.ts';
import type { RemoteScrub } from '../protocol/scrub-report.ts';
import { type RemoteSegment, segmentState, type TieredPartition, tieredKey } from './segment-metadata.ts';
import { graceMs, nameOf, type TierParts } from './tier-parts.ts';
import { Watchdog } from './watchdog.ts';

const maxNamed = 10;
/** A restart forgets what was missing, so everything is checked once the broker has settled. */
const startDelayMs = 600_000;
/** Below the time after which `TierHealth` forgets a failure. */
const maxRecheckMs = 600_000;

/** The scrub's part in tiered storage: it finds finished segments that lack an object, without reading any. */
export class ObjectCheck {
  private readonly parts: TierParts;
  /** The partitions that this broker leads. */
  private readonly led: () => readonly TieredPartition[];
  /** Descriptions of the incomplete segments, by `tieredKey`. */
  private readonly losses = new Map<string, readonly string[]>();
  private dueMs: number;
  private hasCheckedAll = false;

  constructor(parts: TierParts, led: () => readonly TieredPartition[]) {
    this.parts = parts;
    this.led = led;
    this.dueMs = parts.clock.monotonicMs() + startDelayMs;
  }

  /** Null checks all topics. Throws StoreError, or if the catalog is not loaded. */
  async check(topics: readonly string[] | null): Promise<RemoteScrub> {
    const partitions = this.led().filter(({ topic }) => topics?.includes(topic) ?? true);
    const result = await this.checkPartitions(partitions);
    this.hasCheckedAll ||= topics === null;
    return result;
  }

  /** Keeps reporting a loss until the object is back, or its segment has been deleted. */
  async checkIfDue(): Promise<void> {
    if (this.parts.clock.monotonicMs() < this.dueMs) return;
    this.scheduleRecheck();
    try {
      if (this.hasCheckedAll) await this.checkPartitions(this.led().filter((each) => this.losses.has(tieredKey(each))));
      else await this.check(null);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.parts.health.failed('read', error, 'objects');
    }
  }

  private scheduleRecheck(): void {
    this.dueMs = this.parts.clock.monotonicMs() + Math.min(graceMs(this.parts), maxRecheckMs);
  }

  private async checkPartitions(partitions: readonly TieredPartition[]): Promise<RemoteScrub> {
    const { metadata, health } = this.parts;
    let segmentCount = 0;
    for (const partition of partitions) {
      const segments = metadata.partition(partition)?.segments.filter(isFinished) ?? [];
      const losses = segments.length === 0 ? [] : await this.findLosses(partition, segments);
      segmentCount += segments.length;
      if (losses.length > 0) this.losses.set(tieredKey(partition), losses);
      else this.losses.delete(tieredKey(partition));
    }
    const led = new Set(this.led().map(tieredKey));
    for (const key of this.losses.keys()) if (!led.has(key)) this.losses.delete(key);
    const [first] = this.losses.values();
    if (first === undefined) health.succeeded('read', 'objects');
    else {
      health.failed('read', new StoreError('missing', first[0]), 'objects');
      this.scheduleRecheck();
    }
    const missing = partitions.flatMap((partition) => this.losses.get(tieredKey(partition)) ?? []);
    return { segmentCount, missingCount: missing.length, missing: missing.slice(0, maxNamed) };
  }

  private findLosses(partition: TieredPartition, segments: readonly RemoteSegment[]): Promise<string[]> {
    const { store, metadata, clock } = this.parts;
    return Watchdog.watch(clock, async (watchdog) => {
      const listed = new Set<string>();
      for await (const { key } of store.list(partition, watchdog)) {
        if (listed.add(key).size % 1000 === 0) watchdog.restart();
      }
      const lacking: { readonly segment: RemoteSegment; readonly key: string }[] = [];
      for (const segment of segments) {
        // Borrowed objects and objects under an earlier prefix are outside the listing.
        for (const key of store.keysOf(segment).filter((each) => !listed.has(each))) {
          watchdog.restart();
          if ((await store.objects.head(key, watchdog)) !== null) continue;
          lacking.push({ segment, key });
          break;
        }
      }
      // A broker marks a segment before it deletes its objects, so one that is still finished has lost them.
      if (lacking.length > 0) await metadata.catchUp(partition);
      return lacking
        .filter(({ segment }) => isFinished(metadata.partition(partition)?.get(segment.segmentId)))
        .map(({ segment: { startOffset, endOffset }, key }) => {
          return `${nameOf(partition)}, offsets ${startOffset} to ${endOffset}: ${store.objects.address}${key} is missing`;
        });
    });
  }
}

function isFinished(segment: RemoteSegment | undefined): boolean {
  return segment?.state === segmentState.copyFinished;
}
