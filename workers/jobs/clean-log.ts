import type { MessagePort } from 'node:worker_threads';
import { loggerOf } from '#engine/base/logger.ts';
import { cleanerLimits } from '#engine/base/partition-limits.ts';
import { systemClock } from '#engine/io/clock.ts';
import { collector } from '#engine/io/collect-when-idle.ts';
import { DescriptorCache } from '#engine/io/disk/descriptor-cache.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { RealDisk } from '#engine/io/disk/real-disk.ts';
import { createLogger, type LoggerOptions } from '#engine/io/logger.ts';
import { cleanLog } from '#engine/log/compaction/clean-log.ts';
import type {
  CleanedSegment,
  CleaningReport,
  CleaningRequest,
  ReplaceVerdict,
} from '#engine/log/compaction/cleaning-request.ts';
import { CleanerThrottle } from '#engine/log/compaction/throttle.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';

export interface CleanLogTask {
  /** Absolute path of the log directory. */
  readonly root: string;
  /** The directory's shared state word. */
  readonly state: SharedArrayBuffer;
  readonly request: CleaningRequest;
  /** The connection to the log's owner: each CleanedSegment that is sent gets one verdict back. */
  readonly port: MessagePort;
  readonly logLevel: NonNullable<LoggerOptions['level']>;
}

/** Messages from the log's owner. */
export type CleaningCommand =
  { readonly kind: 'stop' } | { readonly kind: 'verdict'; readonly verdict: ReplaceVerdict };

/** Background job: cleans a compacted log, and opens the files itself. */
export default async function cleanLogJob(task: CleanLogTask): Promise<CleaningReport> {
  const { root, state, request, port, logLevel } = task;
  const disk = new RealDisk({
    root,
    clock: systemClock,
    logger: loggerOf(
      createLogger({ thread: 'cleaner', level: logLevel }),
      'org.apache.kafka.storage.internals.log.LogCleaner',
    ),
    state: new DirectoryState(new Int32Array(state)),
    descriptors: new DescriptorCache(cleanerLimits.descriptors),
    operationsInFlight: 1,
    sparesReserve: true,
  });
  let isStopped = false;
  let onResponse: ((verdict: ReplaceVerdict) => void) | undefined;
  port.on('message', (order: CleaningCommand) => {
    if (order.kind === 'stop') isStopped = true;
    else onResponse?.(order.verdict);
  });
  const replace = (cleaned: CleanedSegment): Promise<ReplaceVerdict> =>
    new Promise((resolve) => {
      onResponse = resolve;
      port.postMessage(cleaned);
    });
  const throttle = new CleanerThrottle(systemClock, request.bytesPerSecond);
  try {
    return await cleanLog(request, { disk, checksum, compression, throttle, isStopped: () => isStopped, replace });
  } finally {
    port.close();
    if (process.memoryUsage().arrayBuffers > cleanerLimits.idleBufferBytes)
      setImmediate(collector(), { type: 'major', execution: 'sync' });
  }
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { cleanLogJob as 'module.exports' };
