import type { Offset } from '../base/brands.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { MetadataListener } from './metadata-log.ts';

/** A listener that adds nothing to snapshots, and ignores the events that it does not override. */
export class PassiveListener implements MetadataListener {
  readonly isInTransaction = false;

  replay(_record: MetadataRecord, _offset: Offset): void {}

  committed(_highWatermark: Offset): void {}

  beginSnapshot(): void {}

  endSnapshot(): void {}

  leaderChanged(): void {}

  becameLeader(): void {}

  resigned(): void {}

  snapshotRecords(): null {
    return null;
  }
}
