import { statfs } from 'node:fs';
import type { VolumeSpace } from '../../base/disk.ts';

/**
 * The size of the volume that holds a path, and how much unprivileged processes may still write; undefined on failure.
 */
export function volumeSpace(path: string, onResponse: (space: VolumeSpace | undefined) => void): void {
  statfs(path, (error, found) => {
    if (error !== null) onResponse(undefined);
    else onResponse({ totalBytes: found.blocks * found.bsize, usableBytes: found.bavail * found.bsize });
  });
}
