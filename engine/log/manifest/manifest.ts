/**
 * A log's manifest records what the log must have, and what is in doubt about it (docs/internals/recovery.md). It is a
 * line of JSON and a line with its CRC-32C, which follow Apache Kafka's two lines in `partition.metadata`.
 */
import type { Checksum } from '../../base/codec.ts';
import { encodeText, splitAsciiLines } from '../files/text-lines.ts';

export interface SegmentOffsets {
  readonly baseOffset: number;
  /** The offset after its last batch. */
  readonly endOffset: number;
}

export interface RecordedSegment extends SegmentOffsets {
  /** -1 if the file is known to lack some of these offsets. */
  readonly sizeBytes: number;
  /** The number of entries in its transaction index. */
  readonly abortCount: number;
}

export interface SegmentLayout {
  /** The base offset of the first segment. Null if only other replicas can tell whether earlier ones were deleted. */
  readonly startOffset: number | null;
  /** The flushed segments, in order. */
  readonly segments: readonly RecordedSegment[];
  /** From this offset on, each segment begins where the one before it ends. */
  readonly contiguousOffset: number;
}

/** What a replica knows about records that may be missing from the end of its log (docs/decisions/0064). */
export interface ExpectedEnd {
  /** The log once reached at least this offset. */
  readonly offset: number;
  /** Records below this offset were committed and flushed, so only an operator may give them up. */
  readonly flushedOffset: number;
  /**
   * - suspected: a crash may have taken records, but nothing shows it. This state is kept only in memory.
   * - evident: something shows a loss, and the manifest records it.
   */
  readonly loss: 'suspected' | 'evident';
}

/**
 * The last leader epochs whose leader had not compared its log with every replica; -1 if there was none. They show a
 * returning replica whether the records that its leader lacks can have been committed.
 */
export interface UncleanEpochs {
  /** The leader was elected uncleanly, or may have lost records. */
  readonly unclean: number;
  /** Only the leader's process had died. That loses nothing, but hides a file that was cut at the same time. */
  readonly unverified: number;
}

export const noUncleanEpochs: UncleanEpochs = { unclean: -1, unverified: -1 };
export const allUncleanEpochs: UncleanEpochs = { unclean: 2 ** 31 - 1, unverified: 2 ** 31 - 1 };

/** A log as it was before it was replicated again. */
export interface OldCopy {
  readonly endOffset: number;
  readonly lastEpoch: number;
  readonly sizeBytes: number;
  /** Its records were not read, so nothing can show that the new copy has them, and it is left to the operator. */
  readonly isDamaged?: true;
}

/** A stray log that its replica deletes once it is in sync, unless the partition has given up some of its records. */
export interface ListedStray {
  /** The random part of the directory's name. */
  readonly id: string;
  /** Without it, the stray log has what followed a hole after a crash. */
  readonly oldCopy?: OldCopy;
}

export interface LogManifest {
  /** That of the log directory. Another one means that Apache Kafka may have changed the log since. */
  readonly generation: number;
  /** The wall-clock time at which the log was created, or got its first manifest. */
  readonly createdMs: number;
  /** Null if nothing is recorded about the segments. */
  readonly layout: SegmentLayout | null;
  /** The checkpoints may still have offsets that a truncation removes. */
  readonly isTruncating: boolean;
  /** Every record that this replica has acknowledged is on disk (docs/decisions/0068). */
  readonly isDurable: boolean;
  /** The number that a journal's entries must have to be replayed into the log. Without it, none is. */
  readonly journalId?: number | undefined;
  readonly expectedEnd: ExpectedEnd | null;
  readonly uncleanEpochs: UncleanEpochs;
  readonly strays: readonly ListedStray[];
  /** The segments of the log belong to the last stray log, and are being moved there. */
  readonly isSettingAside: boolean;
}

export const emptyManifest: LogManifest = {
  generation: 0,
  createdMs: 0,
  layout: null,
  isTruncating: false,
  isDurable: false,
  expectedEnd: null,
  uncleanEpochs: noUncleanEpochs,
  strays: [],
  isSettingAside: false,
};

/** A log may have thousands of segments, so each is stored as an array. */
type Row = [baseOffset: number, endOffset: number, sizeBytes: number, abortCount: number];

export function formatManifest({ layout, ...fields }: LogManifest, checksum: Checksum): string {
  const segments = layout?.segments.map(
    (each): Row => [each.baseOffset, each.endOffset, each.sizeBytes, each.abortCount],
  );
  return withSum(`manifest: ${JSON.stringify({ ...fields, layout: layout && { ...layout, segments } })}`, checksum);
}

/** Returns null unless the checksum is right. */
export function parseManifest(bytes: Uint8Array, checksum: Checksum): LogManifest | null {
  const [line = '', sum] = splitAsciiLines(bytes) ?? [];
  if (withSum(line, checksum) !== `${line}\n${sum}\n`) return null;
  const { layout, ...fields } = JSON.parse(line.slice('manifest: '.length));
  const segmentOf = ([baseOffset, endOffset, sizeBytes, abortCount]: Row) => ({
    baseOffset,
    endOffset,
    sizeBytes,
    abortCount,
  });
  return { ...fields, layout: layout && { ...layout, segments: layout.segments.map(segmentOf) } };
}

function withSum(line: string, checksum: Checksum): string {
  return `${line}\nchecksum: ${checksum.crc32c(encodeText(line))}\n`;
}
