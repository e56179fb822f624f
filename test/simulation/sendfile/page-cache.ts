import type { Disk } from '#engine/base/disk.ts';
import { SentPages } from '../../support/worlds/sent-pages.ts';
import type { FileNode } from '../../support/worlds/simulated-files.ts';
import type { Coverage } from '../coverage.ts';

export const overwritePaths = ['records are overwritten in a socket'];
export const handoffOverwritePaths = ['records are overwritten in a socket after a handoff'];

/** The pages of one machine that sockets may still refer to. */
export class PageCache {
  private readonly pageBytes: number;
  private readonly coverage: Coverage;
  /** Each region with the thread that has pinned it. */
  private readonly regions = new Map<SentPages, object>();

  /** Simulated batches have about a hundred bytes, so pages must be small to end within them. */
  constructor(pageBytes: number, coverage: Coverage) {
    this.pageBytes = pageBytes;
    this.coverage = coverage;
  }

  /** Gives a thread's disk the operation `pin`. */
  addPin(disk: Disk, thread: object, fileAt: (path: string) => FileNode | undefined): Disk {
    const pin: Disk['pin'] = ({ path }, positionBytes, lengthBytes) => {
      const file = fileAt(path);
      if (!disk.isOnline() || file === undefined || file.content.length < positionBytes + lengthBytes) return null;
      const region = new SentPages(file, positionBytes, lengthBytes);
      this.regions.set(region, thread);
      return region;
    };
    return Object.assign(disk, { pin });
  }

  truncated(file: FileNode, thread: object): void {
    const { length } = file.content;
    for (const [region, pinnedBy] of this.regions) {
      if (region.file !== file || region.positionBytes + region.lengthBytes <= length) continue;
      region.truncated(length, Math.ceil(length / this.pageBytes) * this.pageBytes);
      region.onOverwritten = () => {
        for (const path of [...overwritePaths, ...(thread === pinnedBy ? [] : handoffOverwritePaths)])
          this.coverage.count(path);
      };
      this.regions.delete(region);
    }
  }
}
