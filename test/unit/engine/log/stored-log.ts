/** A small log of several segments, for tests that damage its files. */
import assert from 'node:assert/strict';
import { completed } from '#engine/base/promised.ts';
import { offsetFileName } from '#engine/log/files/file-names.ts';
import {
  appendTo,
  logFixture,
  openTestLog,
  type TestBatch,
  type TestLogOptions,
  testBatch,
} from '../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../support/worlds/simulated-disk.ts';

export type Files = Record<string, Uint8Array>;

export const batchBytes = testBatch().length;
/** Four batches fill a segment, and all but the first are indexed. */
export const smallSegments = { segmentBytes: 4 * batchBytes, indexIntervalBytes: 1 };

export const pathOf = (baseOffset: number, suffix = '.log'): string => `topic-0/${offsetFileName(baseOffset, suffix)}`;

/** The files of a closed log whose batches have one record each, with a timestamp of 1000 times its offset plus 1000. */
export async function storedLog(count = 10, batchAt: (offset: number) => TestBatch = () => ({})): Promise<Files> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config: smallSegments });
  for (let offset = 0; offset < count; offset++)
    await appendTo(log, { timestampMs: 1000 * (offset + 1), ...batchAt(offset) });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  return { ...disk.contents() };
}

export function without(files: Files, ...paths: string[]): Files {
  for (const path of paths) assert.ok(path in files, path);
  return Object.fromEntries(Object.entries(files).filter(([path]) => !paths.includes(path)));
}

/** `suspected` collects the offsets at which the log asks for a repair. */
export async function openStored(files: Files, options: TestLogOptions = {}, diskOptions: SimulatedDiskOptions = {}) {
  const disk = new SimulatedDisk({ ...diskOptions, files });
  const fixture = logFixture();
  const suspected: number[] = [];
  const environment = { ...fixture.environment, suspectLog: (_: unknown, at: number) => void suspected.push(at) };
  const choices = { recoveryPoint: 10, highWatermark: 10, ...options, config: { ...smallSegments, ...options.config } };
  const { clock, logger } = fixture;
  return { log: await openTestLog(disk, { ...fixture, environment }, choices), disk, suspected, clock, logger };
}
