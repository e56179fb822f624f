import type { Clock, Timer } from '#engine/base/clock.ts';
import { type Compression, CompressionError } from '#engine/base/codec.ts';
import type { Disk } from '#engine/base/disk.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { type OpenLogOptions, openLog } from '#engine/log/open-log.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { ReadLocation, ReadResult } from '#engine/log/read/reader.ts';
import type { LogEnvironment } from '#engine/log/state/log-environment.ts';
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { MemoryLogger } from './memory-logger.ts';

/** A clock that only advances manually. */
export class ManualClock implements Clock {
  nowMs: number;

  constructor(nowMs = 1_000_000) {
    this.nowMs = nowMs;
  }

  wallMs(): number {
    return this.nowMs;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  readonly #timers: { atMs: number; fire: () => void }[] = [];

  schedule(delayMs: number, fire: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, fire };
    this.#timers.push(timer);
    return { cancel: () => void this.#timers.splice(this.#timers.indexOf(timer), 1) };
  }

  /** Advances the clock and fires the timers that are due. */
  advance(byMs: number): void {
    this.nowMs += byMs;
    const due = this.#timers.filter((timer) => timer.atMs <= this.nowMs);
    for (const timer of due) this.#timers.splice(this.#timers.indexOf(timer), 1);
    for (const timer of due) timer.fire();
  }
}

const noDecompress = (): never => {
  throw new CompressionError('corrupt', 'no codec here');
};
const noCompression: Compression = {
  decompress: noDecompress,
  decompressOldLz4: noDecompress,
  decompressBounded: noDecompress,
  compressSync: noDecompress,
  costOf: () => Number.POSITIVE_INFINITY,
  compress: () => Promise.reject(new Error('no codec here')),
};

export interface LogFixture {
  readonly clock: ManualClock;
  readonly logger: MemoryLogger;
  readonly environment: LogEnvironment;
}

export function logFixture(compression: Compression = noCompression): LogFixture {
  const clock = new ManualClock();
  const logger = new MemoryLogger();
  const random = new SeededRandom(1);
  return { clock, logger, environment: { clock, random, checksum, compression, logger, checksAllInvariants: true } };
}

export const testTopicId = 'AAAAAAAAAAAAAAAAAAAAAQ';

export type TestLogOptions = Partial<Omit<OpenLogOptions, 'disk' | 'environment' | 'config'>> & {
  readonly config?: Partial<LogConfig>;
};

/** Opens `topic-0`. With a synchronous disk, the returned promise is already settled. */
export function openTestLog(disk: Disk, fixture: LogFixture, choices: TestLogOptions = {}): Promise<PartitionLog> {
  const { config, ...rest } = choices;
  return new Promise((resolve, reject) =>
    openLog(
      {
        disk,
        environment: fixture.environment,
        topic: 'topic',
        partition: 0,
        topicId: testTopicId,
        cleanShutdown: true,
        recoveryPoint: 0,
        logStartOffset: 0,
        highWatermark: 0,
        config: { ...defaultLogConfig, ...config },
        ...rest,
      },
      (error, log) => (error === null ? resolve(log) : reject(error)),
    ),
  );
}

export interface TestBatch extends BatchOptions {
  readonly count?: number;
  readonly valueBytes?: number;
  readonly timestampMs?: number;
  /** The timestamp increment between records. */
  readonly timestampStepMs?: number;
}

export function testBatch(batch: TestBatch = {}): Uint8Array {
  const { count = 1, valueBytes = 10, timestampMs = 1_000_000, timestampStepMs = 0, ...options } = batch;
  const builder = new BatchBuilder(options);
  for (let i = 0; i < count; i++) builder.append(timestampMs + i * timestampStepMs, null, new Uint8Array(valueBytes));
  return builder.build(checksum);
}

/** An end-of-transaction marker. */
export function testMarker(kind: 'abort' | 'commit', coordinatorEpoch: number, options: BatchOptions): Uint8Array {
  return new BatchBuilder({ ...options, isControl: true, isTransactional: true })
    .appendControl(1_000_000, controlRecordType[kind], endTxnMarkerValue(coordinatorEpoch))
    .build(checksum);
}

/** Stages one batch at the log's next offset and submits it. Returns its base offset. */
export async function appendTo(log: PartitionLog, batch: TestBatch = {}): Promise<number> {
  const baseOffset = log.nextOffset;
  const bytes = testBatch({ partitionLeaderEpoch: 0, ...batch, baseOffset });
  log.stage(bytes, 0, bytes.length);
  await completed((done) => log.submit(done));
  return baseOffset;
}

/** Reads as a consumer does: whole batches from `offset` on, below `upToOffset`. */
export async function readFrom(
  log: PartitionLog,
  offset: number,
  maxBytes = 1 << 20,
  upToOffset = log.logEndOffset,
): Promise<{ bytes: Uint8Array; nextOffset: number } | 'out-of-range'> {
  const location = await promised<ReadLocation>((done) => log.reader.locate(offset, maxBytes, upToOffset, true, done));
  if (location.status === 'out-of-range') return 'out-of-range';
  if (location.status === 'empty') return { bytes: new Uint8Array(0), nextOffset: offset };
  let target = new Uint8Array(location.lengthBytes);
  let result = await promised<ReadResult>((done) => log.reader.readInto(location, target, done));
  while (result.requiredBytes > 0) {
    const { requiredBytes } = result;
    const again = await promised<ReadLocation>((done) =>
      log.reader.locate(offset, requiredBytes, upToOffset, true, done),
    );
    target = new Uint8Array(again.lengthBytes);
    result = await promised((done) => log.reader.readInto(again, target, done));
  }
  return { bytes: target.subarray(0, result.lengthBytes), nextOffset: result.nextOffset };
}
