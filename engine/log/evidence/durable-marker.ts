/**
 * The empty file `durable` is evidence that every record that this replica has acknowledged is on disk, so that a power
 * failure explains no loss (docs/decisions/0068). The log stays durable for as long as the file may exist.
 */
import { isDurable } from '../../base/log-config.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { durableMarkerFileName } from '../files/file-names.ts';
import type { LogState } from '../state/log-state.ts';

/** The marker is `uncertain` while it is being stored or removed, and after that has failed. */
export type DurableMarker = 'absent' | 'uncertain' | 'present';

/** Removes the marker of a log whose topic is no longer durable. */
export function loadDurableMarker(state: LogState, names: ReadonlySet<string>, done: Finished): void {
  state.durableMarker = names.has(durableMarkerFileName) ? 'present' : 'absent';
  if (state.durableMarker === 'present' && !isDurable(state.config)) change(state, 'absent', done);
  else done(null);
}

/** Whether the marker disagrees with the topic's config. A log that may lack records does not get one yet. */
export function isDurableMarkerStale({ config, durableMarker, expectedEnd }: LogState): boolean {
  return isDurable(config) ? durableMarker !== 'present' && expectedEnd === null : durableMarker !== 'absent';
}

/** Stores or removes the marker. Every record that has been acknowledged must be on disk. */
export function updateDurableMarker(state: LogState, done: Finished): void {
  state.durableMarker = 'uncertain';
  state.flushes.runUntilDone((finished) => {
    if (state.isClosed || state.failure !== null) finished(null);
    else change(state, isDurable(state.config) ? 'present' : 'absent', finished);
  }, done);
}

function change(state: LogState, target: 'absent' | 'present', done: Finished): void {
  const { disk, directory } = state;
  const path = state.path(durableMarkerFileName);
  const changed: Finished = (error) => {
    if (error === null) state.durableMarker = target;
    done(error);
  };
  if (target === 'present') disk.replaceFile(path, new Uint8Array(0), changed);
  else inOrder([(next) => disk.remove(path, next), (next) => disk.syncDirectory(directory, next)], changed);
}
