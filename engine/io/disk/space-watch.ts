import type { VolumeSpace } from '../../base/disk.ts';
import { volumeSpace } from './volume-space.ts';

/** The space of a volume as of the last refresh, so that callers never wait for an unresponsive disk. */
export class SpaceWatch {
  private readonly path: string;
  private isAsking = false;
  space: VolumeSpace | undefined;

  constructor(path: string) {
    this.path = path;
    this.look();
  }

  look(): void {
    if (this.isAsking) return;
    this.isAsking = true;
    volumeSpace(this.path, (space) => {
      this.isAsking = false;
      this.space = space;
    });
  }
}
