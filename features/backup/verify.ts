/** Verifies backups by reading them back. Shared segments are read once. */

import pMap from 'p-map';
import { checkSegment } from './check-segment.ts';
import { type BackupDestination, storedSegment } from './format/destination.ts';
import { DamagedBackup } from './format/documents.ts';
import type { Manifest, TopicEntry } from './format/manifest.ts';
import { omissionsOf } from './omissions.ts';

const segmentsAtOnce = 4;

export interface VerifyResult {
  readonly segmentCount: number;
  readonly sizeBytes: number;
  readonly faults: readonly string[];
  /** What the backup has lacked since it was taken. */
  readonly omissions: readonly string[];
}

export class Verifier {
  private readonly destination: BackupDestination;
  private readonly progress: (bytes: number) => void;
  /** The defect of each checked segment, or null. */
  private readonly checked = new Map<string, string | null>();
  private problems: string[] = [];

  constructor(place: BackupDestination, progress: (bytes: number) => void) {
    this.destination = place;
    this.progress = progress;
  }

  /** Throws StoreError if the store is unavailable. */
  async verify(id: string): Promise<VerifyResult> {
    this.problems = [];
    const manifest = await this.unlessDamaged(this.destination.manifest(id));
    const topics = manifest?.topics ?? [];
    const ends = new Map<string, readonly number[]>();
    for (const topic of topics) ends.set(topic.name, await this.verifyTopic(topic));
    if (manifest !== undefined) await this.verifyRest(manifest, ends);
    return {
      segmentCount: topics.reduce((sum, { segmentCount }) => sum + segmentCount, 0),
      sizeBytes: topics.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      faults: this.problems,
      omissions: manifest === undefined ? [] : omissionsOf(manifest),
    };
  }

  /** Returns the partitions' end offsets. Reading the part has already checked that the segments are contiguous. */
  private async verifyTopic(topic: TopicEntry): Promise<number[]> {
    const partitions = (await this.unlessDamaged(this.destination.partitions(topic))) ?? [];
    const all = partitions.flatMap(({ partition, segments }) => segments.map((entry) => ({ partition, entry })));
    await pMap(
      all,
      async ({ partition, entry }) => {
        const key = topic.id + entry.segmentId;
        if (!this.checked.has(key)) {
          const stored = storedSegment(topic, partition, entry);
          this.checked.set(key, await checkSegment(this.destination.segments, stored, entry, this.progress));
        }
        const fault = this.checked.get(key);
        if (fault)
          this.problems.push(
            `${topic.name}-${partition}, offsets ${entry.startOffset} to ${entry.endOffset}: ${fault}`,
          );
      },
      { concurrency: segmentsAtOnce },
    );
    return partitions.map(({ endOffset }) => endOffset);
  }

  private async verifyRest(manifest: Manifest, ends: ReadonlyMap<string, readonly number[]>): Promise<void> {
    await this.unlessDamaged(this.destination.access(manifest));
    for (const { name, offsets } of (await this.unlessDamaged(this.destination.groups(manifest)))?.groups ?? []) {
      for (const { topic, partition, offset } of offsets) {
        const end = ends.get(topic)?.[partition] ?? offset;
        if (offset > end)
          this.problems.push(`group ${name} is at ${offset} in ${topic}-${partition}, which ends at ${end}`);
      }
    }
  }

  private async unlessDamaged<T>(reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading;
    } catch (error) {
      if (!(error instanceof DamagedBackup)) throw error;
      this.problems.push(error.message);
      return undefined;
    }
  }
}
