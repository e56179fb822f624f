import * as v from 'valibot';
import { type Disk, DiskError } from '../base/disk.ts';
import * as shape from '../base/json-shapes.ts';
import type { Logger } from '../base/logger.ts';
import { completed, promised } from '../base/promised.ts';
import { nullIfMissing } from '../log/files/disk-promises.ts';
import { readJson } from '../protocol/extension-codec.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import { type Corruption, corruptionShape } from '../protocol/scrub-report.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import type { LogName } from './local-logs.ts';

const fileName = 'scrub-checkpoint';
const maxFileBytes = 4 * 1024 * 1024;

export interface ScrubPosition extends LogName {
  readonly offset: number;
}

/** The scrubber's progress. Losing the file only makes it start again. */
export interface ScrubCheckpoint {
  /** When the last pass over all logs started, and when one last ended without skipping any; -1 if never. */
  startedMs: number;
  completedMs: number;
  /** Where the background pass continues; null between passes. */
  position: ScrubPosition | null;
  unresolved: readonly Corruption[];
}

const checkpointShape = shape.fields<ScrubCheckpoint>({
  startedMs: shape.finite,
  completedMs: shape.finite,
  position: v.nullable(
    shape.fields<ScrubPosition>({ topic: v.string(), partition: shape.whole(0), offset: shape.whole(0) }),
  ),
  unresolved: v.array(corruptionShape),
});

export async function readCheckpoint(disk: Disk, logger: Logger): Promise<ScrubCheckpoint | null> {
  try {
    const bytes = await nullIfMissing(promised<Uint8Array>((done) => disk.readFile(fileName, maxFileBytes, done)));
    return bytes && readJson(new Reader(bytes), checkpointShape, fileName);
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof ProtocolError)) throw error;
    logger.warn(
      { directory: disk.root, reason: error.message },
      'the scrub checkpoint is unreadable, so scrubbing starts again',
    );
    return null;
  }
}

export function writeCheckpoint(disk: Disk, logger: Logger, checkpoint: ScrubCheckpoint): Promise<void> {
  return completed((done) => disk.replaceFile(fileName, utf8(`${JSON.stringify(checkpoint)}\n`), done)).catch(
    (error: unknown) => logger.warn({ directory: disk.root, err: error }, 'the scrub checkpoint could not be written'),
  );
}
