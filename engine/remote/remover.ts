import { Semaphore } from '../base/semaphore.ts';
import { changeEvent } from './metadata-records.ts';
import type { PrefixLease } from './prefix-lease.ts';
import {
  type RemoteSegment,
  type SegmentState,
  segmentState,
  type TieredPartition,
  withState,
} from './segment-metadata.ts';
import { nameOf, type TierParts } from './tier-parts.ts';
import { Watchdog } from './watchdog.ts';

/** The objects of this many segments are deleted before the catalog is updated, and other work gets a turn. */
const segmentsAtOnce = 256;

/**
 * Deletes segments in three steps: it publishes `deleteStarted`, deletes the objects, and publishes `deleteFinished`.
 */
export class Remover {
  private readonly parts: TierParts;
  private readonly lease: PrefixLease | undefined;
  private readonly slots: Semaphore;

  constructor(parts: TierParts, lease?: PrefixLease) {
    this.parts = parts;
    this.lease = lease;
    this.slots = new Semaphore(() => parts.settings().number('remote.log.manager.expiration.thread.pool.size'));
  }

  /**
   * All segments are marked at once, so that nothing relies on them any more. True if some were deleted and others are
   * left for the next call. Failures are reported here; the next call tries again. No other cluster knows an upload of
   * this process, so that needs no lease.
   */
  async remove(partition: TieredPartition, segments: readonly RemoteSegment[], isOwnUpload = false): Promise<boolean> {
    const { metadata, health } = this.parts;
    const name = nameOf(partition);
    try {
      if (segments.length > 0 && !isOwnUpload && this.lease?.allowsDeletion() === false) return false;
      const unmarked = segments.filter(({ state }) => state < segmentState.deleteStarted);
      await metadata.publish(partition, this.changes(unmarked, segmentState.deleteStarted));
      const failures: unknown[] = [];
      const deleted: RemoteSegment[] = [];
      const deleteOne = async (segment: RemoteSegment): Promise<void> => {
        // Give up early if the store fails every request, but do not let one bad object stop the others.
        if (failures.length > deleted.length + 2) return;
        await this.deleteObjects(segment).then(
          () => deleted.push({ ...segment, state: segmentState.deleteStarted }),
          (error) => failures.push(error),
        );
      };
      await Promise.all(segments.slice(0, segmentsAtOnce).map((each) => this.slots.run(() => deleteOne(each))));
      await metadata.publish(partition, this.changes(deleted, segmentState.deleteFinished));
      if (deleted.length > 0) {
        this.parts.logger.info(
          { partition: name, segments: deleted.length },
          'segments were deleted from tiered storage',
        );
      }
      if (failures.length > 0) throw failures[0];
      health.succeeded('delete', name);
      return segments.length > segmentsAtOnce;
    } catch (error) {
      health.failed('delete', error, name);
      return false;
    }
  }

  /** The store leaves the objects of a borrowed segment alone. */
  private async deleteObjects(segment: RemoteSegment): Promise<void> {
    const { store, counts, clock } = this.parts;
    counts.add(segment.topic, 'deleteRequests');
    try {
      await Watchdog.watch(clock, (watchdog) => store.delete(segment, watchdog));
    } catch (error) {
      counts.add(segment.topic, 'deleteErrors');
      throw error;
    }
  }

  private changes(segments: readonly RemoteSegment[], state: SegmentState) {
    const { nodeId: brokerId, clock } = this.parts;
    return segments.map((segment) => changeEvent(withState(segment, state, brokerId, clock.wallMs())));
  }
}
