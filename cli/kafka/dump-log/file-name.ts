import { basename, dirname, join } from 'node:path';
import { bootstrapFileName } from '#engine/quorum/bootstrap-checkpoint.ts';
import { CommandError } from '#features/common/command-error.ts';

/** Parses the base offset from a segment file's name. Throws CommandError. */
export function startOffset(path: string): number {
  const [digits = ''] = basename(path).split('.');
  const offset = Number(digits);
  if (!/^[+-]?\d+$/.test(digits) || !Number.isSafeInteger(offset)) {
    throw new CommandError(`${path}: a segment file must be named after its base offset, not "${digits}"`);
  }
  return offset;
}

/** Describes a metadata snapshot from its file name. Throws CommandError. */
export function snapshotLine(path: string): string {
  const name = basename(path);
  if (name === bootstrapFileName) return 'KRaft bootstrap snapshot';
  const match = /^(\d{20})-(\d{10})\.checkpoint$/.exec(name);
  if (match === null) {
    throw new CommandError(
      `${path}: a snapshot must be named after its end offset and epoch, such as 00000000000000000007-0000000001`,
    );
  }
  return `Snapshot end offset: ${Number(match[1])}, epoch: ${Number(match[2])}`;
}

/** The path of the same segment's file with another suffix. */
export function siblingPath(path: string, suffix: string): string {
  return join(dirname(path), `${basename(path).split('.')[0]}${suffix}`);
}
