import { assert } from '../assert.ts';
import type { PatternProgram, PatternStep } from './program.ts';

/** The match exceeded the step limit. Java would continue, in the worst case for years. */
export class PatternEffortError extends Error {}

/** The step limit per input, which takes on the order of 10 ms. */
export const maxEffort = 200_000;

/** What is left of `maxEffort`. */
export interface StepBudget {
  left: number;
}

/**
 * Matches from `start` by backtracking, as Java does. Returns the start and end of each group (-1 for unmatched
 * groups), or null if there is no match. Throws PatternEffortError.
 */
export function run(
  program: PatternProgram,
  text: readonly number[],
  start: number,
  isWhole: boolean,
  effort: StepBudget,
): number[] | null {
  const trial = new MatchAttempt(program, text, start);
  const { steps, groupCount } = program;
  for (let step = steps[trial.next++]!; ; step = steps[trial.next++]!) {
    if (--effort.left < 0) throw new PatternEffortError('the pattern takes too many steps for this text');
    if (step.op === 'end' && (!isWhole || trial.at === text.length)) {
      return [start, trial.at, ...trial.slots.slice(2, 2 * (groupCount + 1))];
    }
    if (!trial.take(step) && !trial.backtrack()) return null;
  }
}

/** The matcher's state: its positions in the program and the text, and its remaining choice points. */
class MatchAttempt {
  next = 0;
  at: number;
  readonly slots: number[];
  private readonly text: readonly number[];
  /**
   * The backtracking stack. Each pair is either a choice point (next step, text position) or a slot to restore (-1 -
   * slot, value).
   */
  private readonly trail: number[] = [];

  constructor({ slotCount }: PatternProgram, text: readonly number[], at: number) {
    this.text = text;
    this.at = at;
    this.slots = new Array(slotCount).fill(-1);
  }

  /** Executes one step, and returns false if it fails to match. */
  take(step: PatternStep): boolean {
    const { slots, text, at } = this;
    switch (step.op) {
      case 'letter':
        if (at === text.length || !step.letters(text[at]!)) return false;
        this.at++;
        return true;
      case 'edge':
        return step.edge(text, at);
      case 'again':
        return this.matchBackreference(step.group, step.isSame);
      case 'jump':
        this.next = step.to;
        return true;
      case 'choose':
        this.trail.push(step.second, at);
        this.next = step.first;
        return true;
      case 'keep':
        this.set(step.slot, at);
        return true;
      case 'capture':
        this.set(2 * step.group, slots[step.slot]!);
        this.set(2 * step.group + 1, at);
        return true;
      case 'leaveIfStill':
        if (at === slots[step.slot]) this.next = step.to;
        return true;
      case 'countChoices':
        this.set(step.slot, this.trail.length + 2);
        return true;
      case 'settle':
        this.settle(slots[step.slot]!);
        return true;
      case 'refute':
        this.undo(slots[step.slot]!);
        return false;
      case 'return':
        this.at = slots[step.slot]!;
        return true;
      case 'beAt':
        return at === slots[step.slot];
      case 'stepBack':
        this.at--;
        return at > 0;
      case 'end':
        return false;
    }
  }

  /** Backtracks to the latest choice point. Returns false if there is none. */
  backtrack(): boolean {
    while (this.trail.length > 0) {
      const value = this.trail.pop()!;
      const what = this.trail.pop()!;
      if (what >= 0) {
        this.next = what;
        this.at = value;
        return true;
      }
      this.slots[-1 - what] = value;
    }
    return false;
  }

  private set(slot: number, value: number): void {
    this.trail.push(-1 - slot, this.slots[slot]!);
    this.slots[slot] = value;
  }

  /** Discards the choice points above `length`, but keeps the saved slot values. */
  private settle(length: number): void {
    const { trail } = this;
    let end = length;
    for (let from = length; from < trail.length; from += 2) {
      if (trail[from]! >= 0) continue;
      trail[end++] = trail[from]!;
      trail[end++] = trail[from + 1]!;
    }
    trail.length = end;
  }

  private undo(length: number): void {
    assert(length >= 2, 'choices are counted before they are undone');
    while (this.trail.length > length) {
      const value = this.trail.pop()!;
      const what = this.trail.pop()!;
      if (what < 0) this.slots[-1 - what] = value;
    }
  }

  private matchBackreference(group: number, isSame: (left: number, right: number) => boolean): boolean {
    const { slots, text, at } = this;
    const [from, to] = [slots[2 * group]!, slots[2 * group + 1]!];
    if (from < 0 || at + to - from > text.length) return false;
    for (let index = from; index < to; index++) if (!isSame(text[index]!, text[at + index - from]!)) return false;
    this.at += to - from;
    return true;
  }
}
