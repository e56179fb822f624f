/** Up to format version 4, each doubt about a log is a file of its own. They move into the manifest when the log opens. */
import { eachInOrder } from '../common/continuation.ts';
import type { LogDone } from '../common/log-error.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import { parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import { allUncleanEpochs, type LogManifest } from './manifest.ts';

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
