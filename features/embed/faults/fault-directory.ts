import {
  appendFileSync,
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { CheckedRule } from './rule.ts';

export interface StoredRule extends CheckedRule {
  readonly id: number;
}

/** The faults that a test has configured for its cluster. */
export interface FaultState {
  /** In the order in which they were added. */
  readonly rules: readonly StoredRule[];
  /** How far the clock was advanced. */
  readonly offsetMs: number;
  /** The nodes that are cut off from the others. */
  readonly isolated: readonly number[];
}

const untouched: FaultState = { rules: [], offsetMs: 0, isolated: [] };

/**
 * The directory through which a test and its nodes share their faults (docs/decisions/0053). The test writes the state,
 * and nodes claim the uses of its rules. The directory exists from the first write on.
 */
export class FaultDirectory {
  readonly path: string;
  /** The number of each rule's uses that this process knows to be claimed. */
  private readonly taken = new Map<number, number>();

  constructor(path: string) {
    this.path = path;
  }

  read(): FaultState {
    const file = join(this.path, 'state.json');
    if (statSync(file, { throwIfNoEntry: false }) === undefined) return untouched;
    return unlessRemoved(() => JSON.parse(readFileSync(file, 'utf8')) as FaultState, untouched);
  }

  /** Every request that reaches a node after this call sees the new state. */
  write(state: FaultState): void {
    mkdirSync(this.path, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.path, 'state.new'), JSON.stringify(state));
    renameSync(join(this.path, 'state.new'), join(this.path, 'state.json'));
  }

  /** Claims one use of a rule. Returns false once the nodes have together used it `times` times. */
  claim({ id, times }: StoredRule): boolean {
    return unlessRemoved(() => {
      if (times !== undefined && !this.claimUse(id, times)) return false;
      appendFileSync(this.usesFile(id), '.');
      return true;
    }, false);
  }

  /** How often the rule was used. */
  count(id: number): number {
    return statSync(this.usesFile(id), { throwIfNoEntry: false })?.size ?? 0;
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Each use is a file, which only one process can create. */
  private claimUse(id: number, times: number): boolean {
    for (let use = this.taken.get(id) ?? 0; use < times; use++) {
      this.taken.set(id, use + 1);
      try {
        closeSync(openSync(join(this.path, `${id}.${use}`), 'wx'));
        return true;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      }
    }
    return false;
  }

  private usesFile(id: number): string {
    return join(this.path, `${id}.uses`);
  }
}

/** The first node that notices the end of the test removes the directory, while others may still serve. */
function unlessRemoved<T>(use: () => T, otherwise: T): T {
  try {
    return use();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return otherwise;
    throw error;
  }
}
