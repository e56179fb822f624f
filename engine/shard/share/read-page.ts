import { type LogDone, LogError } from '../../log/common/log-error.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { ReadLocation, ReadResult } from '../../log/read/reader.ts';
import { errorCode } from '../../protocol/errors.ts';
import { emptyBytes } from '../../protocol/types.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { copyVisible, partOf, tierPage } from '../../replica/reading/tier.ts';

/** How often a read is repeated because its segment was replaced. */
const maxAttempts = 4;

/** All batches of a log between two offsets. `upTo` equals `from` if nothing could be read. */
export interface Page {
  readonly from: number;
  readonly upTo: number;
  readonly bytes: Uint8Array;
  readonly aborted: readonly AbortedTransaction[];
  /** Whether control batches may be placeholders for delayed records. They are skipped, so that they wake no member. */
  readonly hidesControl: boolean;
}

export interface PageRequest {
  readonly from: number;
  readonly bound: number;
  /** The first batch is read however large it is. */
  readonly maxBytes: number;
  /** Whether the page must list its aborted transactions. */
  readonly readsCommitted: boolean;
}

/**
 * Reads into the heap, omitting delayed records. `done` gets a page or an error code, and may be called synchronously.
 */
export function readPage(
  partition: Partition,
  request: PageRequest,
  done: (page: Page | number) => void,
  tries = maxAttempts,
): void {
  const { log } = partition;
  const { from, bound, maxBytes, readsCommitted } = request;
  const failed = (error: Error): void => {
    const isReplaced = partition.hasLeft(log, error) || (error instanceof LogError && error.reason === 'gone');
    if (isReplaced && tries > 1) readPage(partition, request, done, tries - 1);
    else done(partition.readFailed(error, from));
  };
  const nothing = (upTo: number): void => done({ from, upTo, bytes: emptyBytes, aborted: [], hidesControl: false });
  if (from < log.localLogStartOffset && from >= log.logStartOffset) {
    readTier(partition, request, done, nothing);
    return;
  }
  const read = (location: ReadLocation): void => {
    const target = new Uint8Array(location.lengthBytes);
    const take: LogDone<ReadResult> = (error, { lengthBytes, nextOffset, requiredBytes }) => {
      const delays = lengthBytes === 0 ? null : partition.delays;
      const bytes = target.subarray(0, delays?.hide(target, lengthBytes, from) ?? lengthBytes);
      const page = { from, upTo: nextOffset, bytes, aborted: [], hidesControl: delays !== null };
      if (error !== null) failed(error);
      else if (requiredBytes > target.length) read({ ...location, lengthBytes: requiredBytes, endOffset: -1 });
      else if (lengthBytes === 0) nothing(from);
      else if (!readsCommitted || !log.lookup.mayHaveAborts) done(page);
      else
        log.lookup.abortedAmong(location, nextOffset, (fault, aborted) =>
          fault ? failed(fault) : done({ ...page, aborted }),
        );
    };
    log.reader.readInto(location, target, take, true);
  };
  log.reader.locate(from, maxBytes, bound, true, (error, location) => {
    if (error !== null) failed(error);
    else if (location.status === 'found') read(location);
    else nothing(location.status === 'empty' ? Math.max(from, bound) : from);
  });
}

/** Whether the page is still being loaded from tiered storage. The waiting fetches are woken when it is there. */
export function waitsForTier(partition: Partition, from: number, maxBytes: number, readsCommitted: boolean): boolean {
  return from < partition.log.localLogStartOffset && tierPage(partition, from, maxBytes, readsCommitted) === null;
}

/** Share consumers would treat these tiered storage errors as fatal. */
export function shareReadError(code: number): number {
  const isOfTier = code === errorCode.OFFSET_OUT_OF_RANGE || code === errorCode.REQUEST_TIMED_OUT;
  return isOfTier ? errorCode.KAFKA_STORAGE_ERROR : code;
}

function readTier(
  partition: Partition,
  { from, maxBytes, readsCommitted }: PageRequest,
  done: (page: Page | number) => void,
  nothing: (upTo: number) => void,
): void {
  const page = tierPage(partition, from, maxBytes, readsCommitted);
  if (page === null) nothing(from);
  else if (typeof page === 'number') done(shareReadError(page));
  else {
    const part = partOf(page, from, maxBytes, true);
    const target = new Uint8Array(part.bytes.length);
    const bytes = target.subarray(0, copyVisible(page, part, from, target, partition.host.checksum));
    partition.host.tier?.served(partition, page, part.nextOffset);
    const aborted = readsCommitted ? part.aborted : [];
    done({ from, upTo: part.nextOffset, bytes, aborted, hidesControl: page.hasDelayMarks });
  }
}
