import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { furthest } from '../../groups/share-state/steps.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  type ShareKey,
  type ShareStateService,
  type StateResult,
  type StateStep,
  type StateWrite,
  shareKeyText,
  stateResult,
} from '../../protocol/share-state.ts';

type Results = (results: readonly StateResult[]) => void;
type Done = (result: StateResult) => void;

export interface StateClientOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  /** Runs an action after the events that are waiting now. A timer would take a millisecond. */
  readonly defer: (run: () => void) => void;
  /** Null while the state topic does not exist; negative while there is no coordinator. */
  coordinatorOf(key: ShareKey): NodeId | null;
  /** Whether this node knows the partition. */
  exists(key: ShareKey): boolean;
  createTopic(): void;
  askHere(steps: readonly StateStep[], done: Results): void;
  /** The steps have the same group and operation. */
  askBroker(node: NodeId, steps: readonly StateStep[], done: Results): void;
}

/** A step and its callers: writes that wait together become one. */
interface Call {
  step: StateStep;
  readonly callers: Done[];
  /** Monotonic. */
  readonly giveUpAtMs: number;
}

/** The calls of one share partition. Only the first is in flight, which keeps their order through retries. */
interface Line {
  readonly id: string;
  readonly calls: Call[];
  isSent: boolean;
  pauseMs: number;
}

const patienceMs = 30_000;
const firstPauseMs = 10;
const longestPauseMs = 500;
/** Limits for one request to another broker, and for one write that is made of several. */
const stepsPerRequest = 1000;
const batchesPerWrite = 2000;

const passing: ReadonlySet<number> = new Set([
  errorCode.COORDINATOR_LOAD_IN_PROGRESS,
  errorCode.COORDINATOR_NOT_AVAILABLE,
  errorCode.NOT_COORDINATOR,
  errorCode.REQUEST_TIMED_OUT,
]);
const unavailable = stateResult(errorCode.COORDINATOR_NOT_AVAILABLE);

/** A shard's client of the share coordinators. Steps of one turn are batched. */
export class StateClient implements ShareStateService {
  private readonly options: StateClientOptions;
  private readonly lines = new Map<string, Line>();
  private ready: Line[] = [];
  /**
   * Requests to other brokers that are in flight, by broker, operation and group, with the queues that wait for the
   * next request. Apache Kafka handles the requests of a connection one after the other, so small ones would queue up.
   */
  private readonly requests = new Map<string, Line[]>();
  private isClosed = false;

  constructor(options: StateClientOptions) {
    this.options = options;
  }

  initialize(key: ShareKey, stateEpoch: number, startOffset: number, done: Done): void {
    this.add({ op: 'initialize', key, stateEpoch, startOffset }, done);
  }

  read(key: ShareKey, leaderEpoch: number, done: Done): void {
    this.add({ op: 'read', key, leaderEpoch }, done);
  }

  write(key: ShareKey, change: StateWrite, done: Done): void {
    this.add({ op: 'write', key, change }, done);
  }

  delete(key: ShareKey, done: Done): void {
    this.add({ op: 'delete', key }, done);
  }

  summary(key: ShareKey, done: Done): void {
    this.add({ op: 'summary', key }, done);
  }

  serve(steps: readonly StateStep[], done: Results): void {
    this.options.askHere(steps, done);
  }

  /** Nothing is sent any more. */
  close(): void {
    this.isClosed = true;
  }

  private add(step: StateStep, done: Done): void {
    const id = shareKeyText(step.key);
    let line = this.lines.get(id);
    if (line === undefined) {
      this.lines.set(id, (line = { id, calls: [], isSent: false, pauseMs: firstPauseMs }));
      this.send(line);
    }
    const last = line.calls.length > (line.isSent ? 1 : 0) ? line.calls.at(-1) : undefined;
    const both = last === undefined ? null : together(last.step, step);
    if (last === undefined || both === null) {
      line.calls.push({ step, callers: [done], giveUpAtMs: this.options.clock.monotonicMs() + patienceMs });
    } else {
      last.step = both;
      last.callers.push(done);
    }
  }

  private send(line: Line): void {
    if (this.ready.push(line) === 1) this.options.defer(() => this.flush());
  }

  private flush(): void {
    const { nodeId, coordinatorOf, createTopic, askHere } = this.options;
    const lines = this.ready;
    this.ready = [];
    for (const [node, some] of Map.groupBy(lines, (line) => (this.isClosed ? -1 : coordinatorOf(stepOf(line).key)))) {
      if (node === null) createTopic();
      if (node === null || node < 0) for (const line of some) this.onResponse(line, unavailable);
      else if (node === nodeId) askHere(take(some), (results) => this.hasRespondedToAll(some, results));
      else
        for (const [name, same] of Map.groupBy(some, (line) => requestName(node, line))) this.request(node, name, same);
    }
  }

  private request(node: NodeId, name: string, lines: Line[]): void {
    const next = this.requests.get(name);
    if (next !== undefined) {
      for (const line of lines) next.push(line);
      return;
    }
    const later = lines.splice(stepsPerRequest);
    this.requests.set(name, later);
    this.options.askBroker(node, take(lines), (results) => {
      this.requests.delete(name);
      for (const line of later) this.send(line);
      this.hasRespondedToAll(lines, results);
    });
  }

  private hasRespondedToAll(lines: readonly Line[], results: readonly StateResult[]): void {
    for (const [index, line] of lines.entries()) this.onResponse(line, results[index]!);
  }

  private onResponse(line: Line, result: StateResult): void {
    const { clock, exists } = this.options;
    const { step, callers, giveUpAtMs } = line.calls[0]!;
    line.isSent = false;
    // The coordinator may not have heard of a new topic yet.
    const isRetriable =
      passing.has(result.errorCode) || (result.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION && exists(step.key));
    if (isRetriable && !this.isClosed && clock.monotonicMs() < giveUpAtMs) {
      clock.schedule(line.pauseMs, () => this.send(line));
      line.pauseMs = Math.min(2 * line.pauseMs, longestPauseMs);
      return;
    }
    line.pauseMs = firstPauseMs;
    line.calls.shift();
    if (line.calls.length === 0) this.lines.delete(line.id);
    else this.send(line);
    for (const done of callers) done(isRetriable ? unavailable : result);
  }
}

function stepOf({ calls }: Line): StateStep {
  return calls[0]!.step;
}

function take(lines: readonly Line[]): StateStep[] {
  for (const line of lines) line.isSent = true;
  return lines.map(stepOf);
}

function requestName(node: NodeId, line: Line): string {
  const { op, key } = stepOf(line);
  return `${node} ${op} ${key.groupId}`;
}

/** Merges two writes into one; null if they cannot be merged. */
function together(first: StateStep, second: StateStep): StateStep | null {
  if (first.op !== 'write' || second.op !== 'write') return null;
  const [a, b] = [first.change, second.change];
  if (a.stateEpoch !== b.stateEpoch || a.leaderEpoch !== b.leaderEpoch) return null;
  if (a.stateBatches.length + b.stateBatches.length > batchesPerWrite) return null;
  const { startOffset, deliveryCompleteCount } = furthest(a, b);
  const stateBatches = a.stateBatches.concat(b.stateBatches);
  return { ...first, change: { ...a, startOffset, deliveryCompleteCount, stateBatches } };
}
