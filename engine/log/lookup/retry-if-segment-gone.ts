import { type LogDone, LogError } from '../common/log-error.ts';
import type { LogState } from '../state/log-state.ts';

/** The maximum attempts for a lookup whose segments keep being replaced. A cleaning replaces many in a row. */
const maxTries = 16;

/** Retries a lookup if segments were replaced or deleted while it ran. */
export function retryIfSegmentGone<T>(
  state: LogState,
  ask: (respond: LogDone<T>) => void,
  done: LogDone<T>,
  tries = maxTries,
): void {
  ask((error, value) => {
    const isGone = error instanceof LogError && error.reason === 'gone' && !state.isClosed;
    if (isGone && tries > 1) retryIfSegmentGone(state, ask, done, tries - 1);
    else done(error, value);
  });
}
