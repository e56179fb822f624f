import type { Random } from '#engine/base/random.ts';
import { type ForwardedOperation, ForwardingDisk } from './forwarding-disk.ts';
import { parentOf } from './simulated-files.ts';
import { type Crash, type PendingChange, SimulatedStore, type StoreImage, type StoreStep } from './simulated-store.ts';
import { stepsOfFirstFile } from './simulated-writes.ts';

/** An entry in the recording: a file system step, or a mark with what the test knew at that point. */
export type Recorded<M> = StoreStep | { readonly kind: 'mark'; readonly mark: M };

/**
 * Records disk operations as file system steps, in call order. The inner disk should be synchronous, so that operations
 * take effect in the same order.
 */
export class RecordingDisk<M> extends ForwardingDisk {
  readonly recorded: Recorded<M>[] = [];

  /** Records a fact that holds from this point on, such as an acknowledged offset. */
  mark(mark: M): void {
    this.recorded.push({ kind: 'mark', mark });
  }

  protected override forward(operation: ForwardedOperation, run: () => void): void {
    this.recorded.push(...stepsOf(operation));
    run();
  }
}

function stepsOf(operation: ForwardedOperation): StoreStep[] {
  const path = operation.path === '.' ? '' : operation.path;
  switch (operation.kind) {
    case 'write': {
      const bytes = Uint8Array.from(Buffer.concat(operation.buffers));
      const write = { kind: 'write', path, positionBytes: operation.positionBytes, bytes } as const;
      return operation.isDurable ? [write, { kind: 'sync', path }] : [write];
    }
    case 'truncate':
      return [{ kind: 'truncate', path, sizeBytes: operation.sizeBytes }];
    case 'replaceFile': {
      const temporary = `${path}.tmp`;
      return [
        // This step has no effect if the file does not exist.
        { kind: 'truncate', path: temporary, sizeBytes: 0 },
        { kind: 'write', path: temporary, positionBytes: 0, bytes: Uint8Array.from(operation.bytes) },
        { kind: 'sync', path: temporary },
        { kind: 'move', from: temporary, to: path },
        ...(operation.syncsDirectory ? [{ kind: 'syncDirectory', path: parentOf(path) } as const] : []),
      ];
    }
    case 'rename':
      return [
        { kind: 'move', from: path, to: operation.to },
        { kind: 'syncDirectory', path: parentOf(operation.to) },
        { kind: 'syncDirectory', path: parentOf(path) },
      ];
    case 'makeDirectory':
      if (operation.first !== undefined) return stepsOfFirstFile(path, operation.first);
      return [
        { kind: 'makeNames', path },
        { kind: 'syncDirectory', path: parentOf(path) },
      ];
    case 'sync':
    case 'remove':
    case 'removeDirectory':
    case 'syncDirectory':
      return [{ kind: operation.kind, path }];
    default:
      return [];
  }
}

export interface CrashState<M> {
  readonly image: StoreImage;
  /** All marks up to the crash. */
  readonly marks: readonly M[];
  /** The number of unsynced changes. */
  readonly pendingChanges: number;
  /** Identifies the state well enough to reproduce it. */
  readonly description: string;
}

export interface CrashOptions {
  readonly random: Random;
  /** The maximum number of unsynced changes to drop. All others are kept. */
  readonly maxDropped: number;
  /** The number of states with dropped changes per step: single changes first, then random subsets. */
  readonly dropsPerStep: number;
  /** With at most this many unsynced changes, every subset of up to `maxDropped` is tried. */
  readonly allSubsetsUpTo?: number;
  /** Examines a random one in this many steps. By default, every step is examined. */
  readonly everyNthStep?: number;
}

/**
 * Yields the states that a power failure could leave after each step: with no unsynced changes, with all of them, with
 * a few dropped, and with the last write torn.
 */
export function* crashStates<M>(
  start: StoreImage,
  recorded: readonly Recorded<M>[],
  choices: CrashOptions,
): Generator<CrashState<M>> {
  const store = new SimulatedStore(start);
  const marks: M[] = [];
  let step = 0;
  for (const entry of recorded) {
    if (entry.kind === 'mark') {
      marks.push(entry.mark);
      continue;
    }
    applyLoosely(store, entry);
    step++;
    if (choices.everyNthStep !== undefined && choices.random.below(choices.everyNthStep) > 0) continue;
    const what = `after step ${step} (${entry.kind} ${'path' in entry ? entry.path : entry.to})`;
    const pending = store.pendingChanges();
    for (const [how, crash] of crashesNow(pending, choices)) {
      const description = `${what}, ${how}`;
      yield { image: store.crashed(crash), marks: [...marks], pendingChanges: pending.length, description };
    }
  }
}

/** A step that the file system refused changed nothing when it was recorded, and changes nothing now. */
/** Yields the disk states after a process is killed. All changes are visible, but unsynced ones can still be lost. */
export function* kills<M>(
  start: StoreImage,
  recorded: readonly Recorded<M>[],
  everyNthStep: number,
): Generator<{ readonly store: SimulatedStore; readonly marks: readonly M[]; readonly description: string }> {
  for (let count = 1; count <= recorded.length; count += everyNthStep) {
    const entry = recorded[count - 1]!;
    if (entry.kind === 'mark') continue;
    const store = new SimulatedStore(start);
    const marks: M[] = [];
    for (const done of recorded.slice(0, count)) {
      if (done.kind === 'mark') marks.push(done.mark);
      else applyLoosely(store, done);
    }
    yield {
      store,
      marks,
      description: `killed at ${count} (${entry.kind} ${'path' in entry ? entry.path : entry.to})`,
    };
  }
}

function applyLoosely(store: SimulatedStore, step: StoreStep): void {
  try {
    store.apply(step);
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'DiskError') throw error;
  }
}

function* crashesNow(pending: readonly PendingChange[], choices: CrashOptions): Generator<readonly [string, Crash]> {
  const keptBytes = (_change: PendingChange, bytes: number) => bytes;
  yield ['nothing unsynced kept', { survives: () => false, keptBytes }];
  if (pending.length === 0) return;
  yield ['all kept', { survives: () => true, keptBytes }];
  for (const dropped of dropSets(pending.length, choices)) {
    yield [`all kept but ${[...dropped].join(', ')}`, { survives: (_change, index) => !dropped.has(index), keptBytes }];
  }
  const last = pending.findLastIndex((change) => change.kind === 'data' && change.change.kind === 'write');
  if (last < 0) return;
  const torn = pending[last]!;
  const size = torn.kind === 'data' && torn.change.kind === 'write' ? torn.change.bytes.length : 0;
  const unit = [1, 512, 4096][choices.random.below(3)]!;
  const kept = Math.min(size, unit * choices.random.below(Math.ceil(size / unit) + 1));
  yield [
    `all kept, ${last} torn to ${kept} of ${size}`,
    { survives: () => true, keptBytes: (change, bytes) => (sameChange(change, torn) ? kept : bytes) },
  ];
}

function* dropSets(count: number, choices: CrashOptions): Generator<Set<number>> {
  const { random, maxDropped, dropsPerStep, allSubsetsUpTo = 0 } = choices;
  if (count <= allSubsetsUpTo) {
    yield* subsets(count, maxDropped, 0);
    return;
  }
  if (count <= dropsPerStep) {
    for (let index = 0; index < count; index++) yield new Set([index]);
  }
  for (let made = count <= dropsPerStep ? count : 0; made < dropsPerStep && count > 1; made++) {
    const size = 1 + random.below(Math.min(maxDropped, count - 1));
    const dropped = new Set<number>();
    while (dropped.size < size) dropped.add(random.below(count));
    yield dropped;
  }
}

/** Yields every subset of [first, count) with 1 to `max` elements. */
function* subsets(count: number, max: number, first: number): Generator<Set<number>> {
  for (let index = first; max > 0 && index < count; index++) {
    yield new Set([index]);
    for (const others of subsets(count, max - 1, index + 1)) yield new Set([index, ...others]);
  }
}

function sameChange(a: PendingChange, b: PendingChange): boolean {
  return a.change === b.change;
}
