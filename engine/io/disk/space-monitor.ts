import type { VolumeSpace } from '../../base/disk.ts';
import { volumeSpace } from './volume-space.ts';

/** The space of a volume as of the last refresh, so that callers never wait for an unresponsive disk. */
export class SpaceMonitor {
  private readonly path: string;
  private isRefreshing = false;
  space: VolumeSpace | undefined;

  constructor(path: string) {
    this.path = path;
    this.refresh();
  }

  refresh(): void {
    if (this.isRefreshing) return;
    this.isRefreshing = true;
    volumeSpace(this.path, (space) => {
      this.isRefreshing = false;
      this.space = space;
    });
  }
}
