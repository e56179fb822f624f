import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { findProgram } from '../../support/nodes/find-program.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { preloadLibrary } from '../preload/library.ts';

type Switch = 'trace' | 'opens' | 'slow' | 'fail' | 'reject-open' | 'reject-write';

/** Skips the test otherwise. */
export function canObserveSyncs(t: TestContext): boolean {
  return (process.platform === 'linux' && findProgram('cc') !== null) || skipForWant(t, 'cc on Linux');
}

/** The switches of one node (test/crash/preload/syncs.c). */
export class SyncSwitches {
  /** The command that the node runs behind. */
  readonly behind: readonly string[];
  private readonly home: string;

  /** @param path a part of the paths to which the switches apply. */
  constructor(t: TestContext, path = '/') {
    this.home = tempDirFor(t, 'millrace-syncs-');
    const library = preloadLibrary('syncs');
    this.behind = ['env', `LD_PRELOAD=${library}`, `SYNC_SWITCHES=${this.home}`, `SYNC_PATH=${path}`];
  }

  /** Forgets the earlier calls. */
  turnOn(name: Switch): void {
    writeFileSync(join(this.home, name), '');
  }

  turnOff(name: Switch): void {
    rmSync(join(this.home, name));
  }

  /** The calls to which the switch has applied, each with its path. */
  calls(name: Switch): string[] {
    return readFileSync(join(this.home, name), 'utf8').split('\n').slice(0, -1);
  }
}
