/** What happens to the files of sleeping logs while their node is down. */
import { summaryFileName } from '#engine/log/files/summary-file.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';

export type Files = Record<string, Uint8Array>;

interface ChangeMeans {
  /** The node's files when its logs last slept, some records ago. */
  readonly earlier: Readonly<Files>;
  readonly partition: string;
  readonly random: SeededRandom;
}

interface Change {
  /** No record is touched, so no node may warn about any. */
  readonly isHarmless?: true;
  /** After a clean stop, the marker would vouch for such a directory. */
  readonly needsKill?: true;
  apply(files: Files, means: ChangeMeans): void;
}

function putBack(files: Files, earlier: Readonly<Files>, isChosen: (path: string) => boolean): void {
  for (const path of Object.keys(files).filter(isChosen)) delete files[path];
  for (const path of Object.keys(earlier).filter(isChosen)) files[path] = earlier[path];
}

/** Replaces the last segment that has records by what `change` makes of it and of the position of its last batch. */
function changeEnd(change: (segment: Uint8Array, at: number) => Uint8Array): Change['apply'] {
  return (files, { partition }) => {
    const isSegment = (path: string) =>
      path.startsWith(`${partition}/`) && path.endsWith('.log') && files[path].length > 0;
    const path = Object.keys(files).filter(isSegment).sort().at(-1);
    if (path === undefined) return;
    let at = 0;
    for (const walk = new BatchWalk(files[path]); walk.next(); ) at = walk.at;
    files[path] = change(files[path].slice(), at);
  };
}

export const changes: Readonly<Record<string, Change>> = {
  'a sleeping log is removed': {
    apply: (files, { partition }) => putBack(files, {}, (path) => path.startsWith(`${partition}/`)),
  },
  'a sleeping log is truncated': { apply: changeEnd((segment, at) => segment.subarray(0, at)) },
  'a sleeping log is restored': {
    apply: (files, { earlier, partition }) => putBack(files, earlier, (path) => path.startsWith(`${partition}/`)),
  },
  // The last batch gets another key, and so another checksum. No size, offset or epoch shows it.
  'a sleeping log is forked': {
    apply: changeEnd((segment, at) => {
      const keyAt = segment.findIndex(
        (byte, index) => index > at + batchLayout.records + 3 && byte >= 0x61 && byte < 0x7a,
      );
      segment[keyAt] += 1;
      const crc = checksum.crc32c(segment, 0, at + batchLayout.attributes, segment.length);
      new DataView(segment.buffer).setUint32(at + batchLayout.crc, crc);
      return segment;
    }),
  },
  'the logs are restored with their summaries and checkpoints': {
    needsKill: true,
    apply: (files, { earlier }) =>
      putBack(
        files,
        earlier,
        (path) => path === summaryFileName || /^[a-z]+-0\/|^[a-z-]+-offset-checkpoint$/.test(path),
      ),
  },
  'the summaries are restored': {
    isHarmless: true,
    apply: (files, { earlier }) => putBack(files, earlier, (path) => path === summaryFileName),
  },
  'the summaries are removed': { isHarmless: true, apply: (files) => delete files[summaryFileName] },
  'the summaries are damaged': {
    isHarmless: true,
    apply: (files, { random }) => {
      const bytes = files[summaryFileName].slice();
      const at = random.below(bytes.length);
      bytes[at] ^= 1 << random.below(8);
      files[summaryFileName] = random.oneIn(2) ? bytes : bytes.subarray(0, at);
    },
  },
};
