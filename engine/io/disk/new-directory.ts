/** See `Disk.makeDirectory`. */
import fs from 'node:fs/promises';
import { dirname } from 'node:path';
import { stepKind } from '#native/durable-names.ts';
import { countdown } from '../../base/countdown.ts';
import type { DiskError, Done, FirstFile } from '../../base/disk.ts';
import { dataDirectoryMode, dataFileMode } from '../../base/file-modes.ts';
import { durableOperations as durable } from './durable-operations.ts';
import { checked } from './name-operations.ts';
import { lane, type OperationLane } from './operation-queue.ts';
import type { PathOperations } from './path-operations.ts';

const nothing: never = undefined as never;

export function makeDirectory(paths: PathOperations, path: string, first: FirstFile | undefined, done: Done<void>) {
  const step = { kind: stepKind.makeDirectory, name: checked(path) };
  if (first === undefined) {
    const make = (absolute: string) => durable.makeDirectory(absolute);
    return paths.runFlushing(lane.name, 'makeDirectory', path, done, make, () => [step]);
  }
  return paths.share(lane.name, {
    steps: () => [step, { name: `${path}/${first.name}`, bytes: first.bytes }],
    runAlone: (ended) => makeAlone(paths, path, first, ended, done),
    shared: (error) => done(error, nothing),
  });
}

/** The three fsyncs run side by side, each in its own slot of the pool. `ended` is that of `FlushingOperation`. */
function makeAlone(paths: PathOperations, path: string, first: FirstFile, ended: () => void, done: Done<void>): void {
  const absolute = paths.absolute(path);
  const temporary = `${absolute}/${first.temporaryName}`;
  let failure: DiskError | null = null;
  const run = (which: OperationLane, operation: () => Promise<void>, next: () => void): void => {
    const finished: Done<void> = (error) => {
      failure ??= error;
      next();
    };
    // One that then waits for space must not hold up the flushes that need none.
    const failed = (error: unknown): never => {
      ended();
      throw error;
    };
    if (failure !== null) next();
    else paths.run(which, 'makeDirectory', path, nothing, finished, () => operation().catch(failed));
  };
  const create = async () => {
    await fs.mkdir(absolute, { recursive: true, mode: dataDirectoryMode });
    await fs.writeFile(temporary, first.bytes, { mode: dataFileMode });
  };
  const syncs = [
    () => durable.syncFile(temporary),
    () => durable.syncDirectory(absolute),
    () => durable.syncDirectory(dirname(absolute)),
  ];
  const finish = (): void => {
    ended();
    done(failure, nothing);
  };
  const rename = () => fs.rename(temporary, `${absolute}/${first.name}`);
  const synced = countdown(syncs.length, () => run(lane.name, rename, finish));
  run(lane.name, create, () => {
    for (const sync of syncs) run(lane.sync, sync, synced);
  });
}
