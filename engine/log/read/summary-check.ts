import { batchLayout } from '../../protocol/batch-layout.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import { batchCrc } from '../../protocol/records/batch-view.ts';
import type { LogState } from '../state/log-state.ts';
import { lastBatchOf } from '../state/summary.ts';
import type { LogReader } from './reader.ts';

/**
 * Whether a newly opened log still has the last batch of its summary. It may go on after that batch, as it does if an
 * operator has put a newer copy in its place. A batch that cannot be read counts as another one.
 */
export function hasLastBatch(state: LogState, reader: LogReader, summary: LogSummary, done: (has: boolean) => void) {
  const { logStartOffset, logEndOffset, lastEpoch, lastChecksum } = summary;
  const { offsets, epochs } = state;
  if (offsets.logEndOffset < logEndOffset) return done(false);
  if (Math.max(logStartOffset, offsets.logStartOffset) >= logEndOffset) return done(true);
  if (epochs.epochForOffset(logEndOffset - 1) !== lastEpoch) return done(false);
  if (offsets.logEndOffset === logEndOffset) return done(lastBatchOf(state)?.lastChecksum === lastChecksum);
  return reader.locate(logEndOffset - 1, 1, offsets.logEndOffset, true, (error, location) => {
    if (error !== null || location.status !== 'found') return done(false);
    const header = new Uint8Array(batchLayout.attributes);
    return reader.readPart(location, 0, header, (readError) =>
      done(readError === null && (batchCrc(header, 0) | 0) === lastChecksum),
    );
  });
}
