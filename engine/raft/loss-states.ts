/**
 * The states of a replica that may have lost records that it acknowledged, and their transitions. Each state is a bound
 * on those records, and events only lower it. docs/internals/raft.md has the diagram.
 */
import { assert } from '../base/assert.ts';
import type { LeaderEpoch, Offset } from '../base/brands.ts';

/** The end of a log, of which perhaps only the epoch is known. */
export interface LogExtent {
  readonly epoch: LeaderEpoch;
  readonly offset: Offset | 'unknown';
}

export type LossState =
  /** It may have voted and acknowledged records in any epoch. */
  | { readonly name: 'vote-unknown' }
  /** It has acknowledged nothing in a later epoch. */
  | { readonly name: 'length-unknown'; readonly epoch: LeaderEpoch }
  /** It has acknowledged nothing that matters beyond this end. */
  | { readonly name: 'catching-up'; readonly epoch: LeaderEpoch; readonly offset: Offset };

/** What the replica's files prove. That decides whether going on with the best log is a loss, and needs consent. */
export type LossCause =
  /** Nothing: the node is new, or its disk was replaced or emptied. */
  | { readonly kind: 'empty-disk' }
  | {
      /**
       * - `torn-write`: a power failure can have left the log like this, so the records may never have been durable.
       * - `missing-data`: the vote or the end of the log is gone.
       * - `bad-records`: bad records lie before intact ones, so only an operator may give them up.
       */
      readonly kind: 'torn-write' | 'missing-data' | 'bad-records';
      /** Going on with a log that ends earlier gives up durable records. */
      readonly durable: LogExtent;
    };

export interface LogLoss {
  readonly state: LossState;
  readonly cause: LossCause;
}

export const emptyDisk: LogLoss = { state: { name: 'vote-unknown' }, cause: { kind: 'empty-disk' } };

export type LossEvent =
  /** The leader has responded to a fetch, and every committed record lies before the bound. */
  | { readonly type: 'leader-responded'; readonly bound: LogExtent }
  /** All other voters have responded to a pre-vote in the bound's epoch, and none leads it. */
  | { readonly type: 'no-leader'; readonly bound: LogExtent }
  /** All other voters have reported their logs from a later epoch, and the bound is the best one. */
  | { readonly type: 'logs-reported'; readonly bound: LogExtent }
  /** The log has reached the bound; no leader has come after a torn write; or an operator has accepted the loss. */
  | { readonly type: 'caught-up' | 'timed-out' | 'accepted' };

/** An event that a state does not list cannot happen in it. */
const lossTransitions: Readonly<
  Record<LossState['name'], Partial<Record<LossEvent['type'], LossState['name'] | 'intact'>>>
> = {
  'vote-unknown': {
    'leader-responded': 'catching-up',
    'no-leader': 'length-unknown',
    accepted: 'intact',
  },
  'length-unknown': {
    'leader-responded': 'catching-up',
    'no-leader': 'length-unknown',
    'logs-reported': 'catching-up',
    'caught-up': 'intact',
    'timed-out': 'intact',
    accepted: 'intact',
  },
  'catching-up': {
    'leader-responded': 'catching-up',
    'no-leader': 'length-unknown',
    'logs-reported': 'catching-up',
    'caught-up': 'intact',
    'timed-out': 'intact',
    accepted: 'intact',
  },
};

/** Undefined if the replica is intact again. An event whose bound is not lower changes nothing. */
export function nextLoss(loss: LogLoss, event: LossEvent): LogLoss | undefined {
  const target = lossTransitions[loss.state.name][event.type];
  assert(target !== undefined, `${event.type} cannot happen in the state ${loss.state.name}`);
  if (target === 'intact') return undefined;
  assert('bound' in event, `${target} needs a bound`);
  if (reachesBound(event.bound, loss.state)) return loss;
  const state = stateWithin(event.bound);
  assert(state.name === target, `${event.type} must lead to ${target}`);
  // Whatever lay beyond the best log has been given up, and reported.
  const isSettled = event.type === 'logs-reported' && loss.cause.kind !== 'empty-disk';
  return { state, cause: isSettled ? { kind: 'missing-data', durable: event.bound } : loss.cause };
}

export function stateWithin({ epoch, offset }: LogExtent): LossState {
  return offset === 'unknown' ? { name: 'length-unknown', epoch } : { name: 'catching-up', epoch, offset };
}

/** Undefined if nothing bounds the lost records. */
export function boundOf(state: LossState): LogExtent | undefined {
  if (state.name === 'vote-unknown') return undefined;
  return { epoch: state.epoch, offset: state.name === 'catching-up' ? state.offset : 'unknown' };
}

/** Whether a log with this end covers everything that the replica can have acknowledged. */
export function reachesBound(end: LogExtent, state: LossState): boolean {
  const bound = boundOf(state);
  return bound !== undefined && !isBehind(end, bound);
}

/** Whether a log with this end may lack records that were durable on the replica. */
export function mayLackRecords(end: LogExtent, cause: LossCause): boolean {
  return cause.kind === 'empty-disk' || isBehind(end, cause.durable);
}

/** Whether a log that ends at `a` is less up to date than one that ends at `b`. An unknown offset may be any. */
export function isBehind(a: LogExtent, b: LogExtent): boolean {
  if (a.epoch !== b.epoch) return a.epoch < b.epoch;
  return a.offset !== 'unknown' && (b.offset === 'unknown' || a.offset < b.offset);
}

export function laterEnd<E extends LogExtent>(a: E, b: E): E {
  return isBehind(a, b) ? b : a;
}

const causesBySeverity: readonly LossCause['kind'][] = ['torn-write', 'missing-data', 'empty-disk', 'bad-records'];

/** The loss of a replica that is damaged again before it has recovered. */
export function combinedLoss(a: LogLoss, b: LogLoss): LogLoss {
  const bound = boundOf(a.state);
  const state = bound === undefined || reachesBound(bound, b.state) ? a.state : b.state;
  const severityOf = ({ kind }: LossCause): number => causesBySeverity.indexOf(kind);
  const [milder, worse] = [a.cause, b.cause].sort((x, y) => severityOf(x) - severityOf(y));
  if (milder.kind === 'empty-disk' || worse.kind === 'empty-disk') return { state, cause: worse };
  return { state, cause: { kind: worse.kind, durable: laterEnd(milder.durable, worse.durable) } };
}
