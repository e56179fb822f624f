import { closedError, type Finished, violationOf } from '../common/log-error.ts';
import type { LogState } from './log-state.ts';

type Task = (finish: Finished) => void;

/** Runs a task while no write, flush, cleaning or write of the manifest is in flight. */
export function withLocks({ writes, flushes, maintenance, manifest }: LogState, task: Task, done: Finished): void {
  const ended: Finished = (error) => {
    writes.release();
    maintenance.resumeCleaning();
    done(error);
  };
  maintenance.pauseCleaning(() =>
    writes.run(() => flushes.runUntilDone((finish) => manifest.whenIdle(() => task(finish)), ended)),
  );
}

/** Runs a task that may leave the parts of the log in disagreement until it has succeeded. */
export function exclusively(state: LogState, task: Task, done: Finished, keepsRecords = false): void {
  const change: Task = (finish) => {
    const violation = state.violation();
    if (violation !== null) return finish(violation);
    if (!keepsRecords) state.end.forget();
    state.enter('changing');
    return task((error) => {
      if (error === null) state.enter('open');
      finish(error ?? violationOf(state.failure));
    });
  };
  withLocks(state, change, done);
}

/** The directory of a retired log may already be that of a recreated topic, whose files the task would change. */
export function exclusivelyUnlessClosed(state: LogState, task: Task, done: Finished): void {
  exclusively(state, (finish) => (state.isClosed ? finish(closedError(state.directory)) : task(finish)), done);
}
