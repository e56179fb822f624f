/**
 * The checkpoint of a log's delayed records, which limits replay at startup. It can always be rebuilt from the log. A
 * checksum and a version are followed by doubles: the header, the batches of open transactions, and the rows of both
 * indexes.
 */
import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import type { Logger } from '../../base/logger.ts';
import { delayFileName } from '../../log/files/file-names.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { DelayState } from './delay-state.ts';
import { rowBytes } from './waiting-index.ts';

const version = 1;
const layout = {
  crc: 0,
  version: 4,
  nextOffset: 8,
  /** The epoch of the record before `nextOffset`. A matching epoch proves that the log is unchanged up to there. */
  leaderEpoch: 16,
  lastMarkedOffset: 24,
  batchCount: 32,
  waitingCount: 40,
  deadCount: 48,
  batches: 56,
} as const;
/** A producer id and two offsets. */
const batchBytes = 24;
/** Enough for the maximum number of delayed records, even if each is in a transactional batch of its own. */
const maxFileBytes = 1024 * 1024 * 1024;

export function encodeDelayState(state: DelayState, leaderEpoch: number, checksum: Checksum): Uint8Array {
  const batches = [...state.transactions].flatMap(([id, ranges]) => ranges.map((range) => ({ id, range })));
  const bytes = new Uint8Array(layout.batches + batches.length * batchBytes + state.count * rowBytes);
  const data = new DataView(bytes.buffer);
  data.setInt32(layout.version, version);
  data.setFloat64(layout.nextOffset, state.nextOffset);
  data.setFloat64(layout.leaderEpoch, leaderEpoch);
  data.setFloat64(layout.lastMarkedOffset, state.lastMarkedOffset);
  data.setFloat64(layout.batchCount, batches.length);
  data.setFloat64(layout.waitingCount, state.waiting.count);
  data.setFloat64(layout.deadCount, state.dead.count);
  let at: number = layout.batches;
  for (const { id, range } of batches) {
    data.setBigInt64(at, id);
    data.setFloat64(at + 8, range[0]);
    data.setFloat64(at + 16, range[1]);
    at += batchBytes;
  }
  state.waiting.writeRows(bytes.subarray(at));
  state.dead.writeRows(bytes.subarray(at + state.waiting.count * rowBytes));
  data.setUint32(layout.crc, checksum.crc32c(bytes, 0, layout.version, bytes.length));
  return bytes;
}

/** Returns null if the file is corrupt, or has another version. */
export function decodeDelayState(
  bytes: Uint8Array,
  checksum: Checksum,
): { state: DelayState; leaderEpoch: number } | null {
  if (bytes.length < layout.batches) return null;
  const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (data.getUint32(layout.crc) !== checksum.crc32c(bytes, 0, layout.version, bytes.length)) return null;
  const waitingAt = layout.batches + data.getFloat64(layout.batchCount) * batchBytes;
  const deadAt = waitingAt + data.getFloat64(layout.waitingCount) * rowBytes;
  const end = deadAt + data.getFloat64(layout.deadCount) * rowBytes;
  if (data.getInt32(layout.version) !== version || end !== bytes.length) return null;
  const state = new DelayState(data.getFloat64(layout.nextOffset));
  state.lastMarkedOffset = data.getFloat64(layout.lastMarkedOffset);
  state.waiting.readRows(bytes.subarray(waitingAt, deadAt));
  state.dead.readRows(bytes.subarray(deadAt));
  for (let at: number = layout.batches; at < waitingAt; at += batchBytes) {
    const ranges = state.transactions.get(data.getBigInt64(at)) ?? [];
    ranges.push([data.getFloat64(at + 8), data.getFloat64(at + 16)]);
    state.transactions.set(data.getBigInt64(at), ranges);
  }
  let fromOffset = 0;
  for (const [first, last] of [...state.transactions.values()].flat().sort((a, b) => a[0] - b[0])) {
    state.release(fromOffset, first - 1);
    fromOffset = last + 1;
  }
  state.release(fromOffset, Number.POSITIVE_INFINITY);
  return { state, leaderEpoch: data.getFloat64(layout.leaderEpoch) };
}

/**
 * Loads the state from the checkpoint of a log that was just opened. Without a usable checkpoint, replay begins at the
 * log start.
 */
export function loadDelayState(
  disk: Disk,
  log: PartitionLog,
  { checksum, logger }: { readonly checksum: Checksum; readonly logger: Logger },
  done: (state: DelayState) => void,
): void {
  const anew = new DelayState(log.localLogStartOffset);
  if (!log.delayFile.wasFound) {
    done(anew);
    return;
  }
  const path = `${log.directory}/${delayFileName}`;
  disk.readFile(path, maxFileBytes, (error, bytes) => {
    const found = error === null ? decodeDelayState(bytes, checksum) : null;
    const nextOffset = found?.state.nextOffset ?? Number.POSITIVE_INFINITY;
    if (nextOffset <= log.localLogStartOffset) done(anew);
    else if (nextOffset <= log.logEndOffset && log.epochs.forOffset(nextOffset - 1) === found?.leaderEpoch) {
      done(found.state);
    } else {
      const reason = error?.reason ?? (found === null ? 'it is damaged' : 'the log has been truncated since');
      logger.warn({ file: path, reason }, 'the checkpoint of delayed records is unusable; the log is read instead');
      done(anew);
    }
  });
}
