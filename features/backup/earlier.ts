/** A cluster's earlier backups at a destination. Corrupt backups are skipped, and their records are copied again. */

import type { BackupDestination } from './format/destination.ts';
import { DamagedBackup } from './format/documents.ts';
import type { Manifest, PartitionEntry, PartName, SegmentEntry, TopicEntry } from './format/manifest.ts';
import type { EarlierGroups } from './groups.ts';

/** Backups of other topics or clusters may be interleaved with a series. */
const maxManifests = 100;
/** A log, its indexes and its manifest. */
const objectsPerSegment = 3;

export interface EarlierTopic {
  readonly takenAtMs: number;
  readonly partitions: readonly PartitionEntry[];
  readonly parts: readonly PartName[];
}

export class EarlierBackups {
  highestProducerId = -1n;
  groups: EarlierGroups | null = null;
  /** The last backup with the same selection of topics. */
  previous: Manifest | null = null;
  private readonly destination: BackupDestination;
  private readonly note: (text: string) => void;
  /** By topic id, from the newest backup that has it. */
  private readonly topics = new Map<string, { readonly topic: TopicEntry; readonly takenAtMs: number }>();
  private readonly objectCounts = new Map<string, number>();

  constructor(place: BackupDestination, note: (text: string) => void) {
    this.destination = place;
    this.note = note;
  }

  /**
   * Reads manifests back to the last backup with the same topic selection. A full backup uses them only for comparison.
   */
  async read(clusterId: string, selection: Manifest['selection'], isFull: boolean, isResumed: boolean): Promise<void> {
    for (const id of (await this.destination.backupIds()).slice(-maxManifests).reverse()) {
      const manifest = await this.unlessDamaged(this.destination.manifest(id));
      if (manifest?.clusterId !== clusterId) continue;
      const { takenAtMs } = manifest;
      for (const topic of manifest.topics)
        if (!this.topics.has(topic.id)) this.topics.set(topic.id, { topic, takenAtMs });
      const producerId = BigInt(manifest.highestProducerId);
      if (producerId > this.highestProducerId) this.highestProducerId = producerId;
      if (manifest.selection?.join() !== selection?.join()) continue;
      this.previous = manifest;
      const part = isFull ? undefined : await this.unlessDamaged(this.destination.groups(manifest));
      if (part !== undefined) this.groups = { manifest, part };
      break;
    }
    if (!isResumed && (isFull || this.topics.size === 0)) return;
    for await (const { segment } of this.destination.segments.list(null)) {
      const key = segment.topicId + segment.segmentId;
      this.objectCounts.set(key, (this.objectCounts.get(key) ?? 0) + 1);
    }
  }

  async topic(id: string): Promise<EarlierTopic | undefined> {
    const found = this.topics.get(id);
    const partitions = found && (await this.unlessDamaged(this.destination.partitions(found.topic)));
    return found && partitions && { takenAtMs: found.takenAtMs, partitions, parts: found.topic.parts };
  }

  has(topicId: string, { segmentId }: SegmentEntry): boolean {
    return this.objectCounts.get(topicId + segmentId) === objectsPerSegment;
  }

  /** Lets a later round of this backup reuse the segment. */
  add(topicId: string, { segmentId }: SegmentEntry): void {
    this.objectCounts.set(topicId + segmentId, objectsPerSegment);
  }

  private async unlessDamaged<T>(reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading;
    } catch (error) {
      if (!(error instanceof DamagedBackup)) throw error;
      this.note(`${error.message}; this backup does not build on it`);
      return undefined;
    }
  }
}
