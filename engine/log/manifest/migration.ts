/** Up to format version 4, each doubt about a log is a file of its own. They move into the manifest when the log opens. */
import { eachInOrder } from '../common/continuation.ts';
import type { LogDone } from '../common/log-error.ts';
import type { DirectoryFiles } from '../files/directory-files.ts';
import { fileSuffix, journalIdFileName, offsetFileName, parseOffsetFileName } from '../files/file-names.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import { parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import { allUncleanEpochs, type LogManifest, type RecordedSegment } from './manifest.ts';

const maxFileBytes = 512;
const offsetOf = (line = '') => parseInteger(line, 0, Number.MAX_SAFE_INTEGER) ?? 0;
const epochOf = (line = '') => parseInteger(line, -1, allUncleanEpochs.unclean) ?? allUncleanEpochs.unclean;

/** A file that cannot be read has no lines. It still shows that records may be missing, and may have named any epoch. */
const parsers: Readonly<Record<string, (lines: readonly string[]) => Partial<LogManifest>>> = {
  'expected-end-checkpoint': ([, end, flushed]) => ({
    expectedEnd: { offset: offsetOf(end), flushedOffset: Math.min(offsetOf(flushed), offsetOf(end)), loss: 'evident' },
  }),
  'unclean-epoch-checkpoint': ([, unclean, unverified]) => ({
    uncleanEpochs: { unclean: epochOf(unclean), unverified: epochOf(unverified) },
  }),
  'recovered-strays': (lines) => ({
    strays: lines.filter((line) => /^[0-9a-f]{32}$/.test(line)).map((id) => ({ id })),
  }),
  durable: () => ({ isDurable: true }),
  // The journals that had entries with its ID were replayed before any log opened.
  [journalIdFileName]: () => ({}),
};

/** The caller removes these files once the manifest is stored. */
export function migratedNames(names: ReadonlySet<string>): string[] {
  return Object.keys(parsers).filter((name) => names.has(name));
}

export function readMigrated(
  files: Readonly<PartitionFiles>,
  names: readonly string[],
  done: LogDone<Partial<LogManifest>>,
) {
  const fields = {};
  eachInOrder(
    names,
    (name, next) =>
      files.read(name, maxFileBytes, next, (bytes) => {
        Object.assign(fields, parsers[name]((bytes && splitAsciiLines(bytes)) ?? []));
        next(null);
      }),
    (error) => done(error, fields),
  );
}

/** Version 4 keeps the indexes of a missing segment until it is repaired, unless its `.log` file was being deleted. */
export function migratedLosses({ orphans, segments, names }: DirectoryFiles): RecordedSegment[] {
  const missing = new Set(orphans.map((name) => parseOffsetFileName(name)!.offset));
  const all = [...missing, ...segments].sort((a, b) => a - b);
  return all
    .slice(0, -1)
    .map((baseOffset, at) => ({ baseOffset, endOffset: all[at + 1], sizeBytes: -1, abortCount: 0 }))
    .filter(({ baseOffset }) => missing.has(baseOffset))
    .filter(({ baseOffset }) => !names.has(offsetFileName(baseOffset, fileSuffix.log + fileSuffix.deleted)));
}

/** Version 4 ends only the second line of `partition.metadata` with CRLF in a log that it has never compacted. */
export function isMarkedContiguous(metadata: Uint8Array): boolean {
  return metadata.indexOf(0x0d) === metadata.length - 2;
}
