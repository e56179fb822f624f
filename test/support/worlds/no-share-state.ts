import { errorCode } from '#engine/protocol/errors.ts';
import { type ShareStateService, type StateResult, stateResult } from '#engine/protocol/share-state.ts';

const none = stateResult(errorCode.COORDINATOR_NOT_AVAILABLE);
const refuse = (done: (result: StateResult) => void): void => queueMicrotask(() => done(none));

/** A cluster in which no share coordinator can be reached. */
export const noShareState: ShareStateService = {
  initialize: (_key, _stateEpoch, _startOffset, done) => refuse(done),
  read: (_key, _leaderEpoch, done) => refuse(done),
  write: (_key, _change, done) => refuse(done),
  delete: (_key, done) => refuse(done),
  summary: (_key, done) => refuse(done),
  serve: (steps, done) => done(steps.map(() => none)),
};
