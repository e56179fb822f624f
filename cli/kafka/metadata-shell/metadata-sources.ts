import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileSuffix, parseOffsetFileName } from '#engine/log/files/file-names.ts';
import { CommandError } from '#features/common/command-error.ts';

export interface MetadataSource {
  readonly path: string;
  /** Records before this offset come from an earlier source. */
  readonly fromOffset: number;
}

const metadataDirectory = '__cluster_metadata-0';
const snapshotName = /^(\d{20})-\d{10}\.checkpoint$/;

interface StoredFile {
  readonly path: string;
  /** A segment's base offset, or a snapshot's exclusive end offset. */
  readonly offset: number;
}

/**
 * The files to read for `path`. A snapshot or the first segment is read alone, a later segment with its predecessors,
 * and a directory in full. Throws CommandError.
 */
export function metadataSources(path: string): readonly MetadataSource[] {
  if (!existsSync(path)) throw new CommandError(`${path}: No such file or directory`);
  if (statSync(path).isDirectory()) {
    const inside = join(path, metadataDirectory);
    const found = sourcesUpTo(existsSync(inside) ? inside : path, Number.POSITIVE_INFINITY);
    if (found.length === 0) throw new CommandError(`${path}: this directory has no metadata log`);
    return found;
  }
  const name = parseOffsetFileName(basename(path));
  const isLater = name !== null && name.suffix === fileSuffix.log && name.offset > 0;
  const before = isLater ? sourcesUpTo(dirname(path), name.offset) : [];
  return before.length > 0 ? before : [{ path, fromOffset: 0 }];
}

/** The newest snapshot, and the segments after it up to the one that begins at `lastOffset`. */
function sourcesUpTo(directory: string, lastOffset: number): MetadataSource[] {
  const names = readdirSync(directory).sort();
  const segments = names.flatMap((name): StoredFile[] => {
    const parsed = parseOffsetFileName(name);
    return parsed?.suffix === fileSuffix.log ? [{ path: join(directory, name), offset: parsed.offset }] : [];
  });
  const end = segments.find(({ offset }) => offset > lastOffset)?.offset ?? Number.POSITIVE_INFINITY;
  const snapshot = names
    .flatMap((name): StoredFile[] => {
      const match = snapshotName.exec(name);
      return match === null ? [] : [{ path: join(directory, name), offset: Number(match[1]) }];
    })
    .filter(({ offset }) => offset <= end)
    .at(-1);
  const fromOffset = snapshot?.offset ?? 0;
  const wanted = segments.filter(({ offset }, index) => {
    const next = segments[index + 1]?.offset ?? Number.POSITIVE_INFINITY;
    return offset <= lastOffset && next > fromOffset;
  });
  return [
    ...(snapshot === undefined ? [] : [{ path: snapshot.path, fromOffset: 0 }]),
    ...wanted.map((segment) => ({ path: segment.path, fromOffset })),
  ];
}
