/** Compiles a parsed expression into the instructions that `run` executes. */
import { type Anchor, type CharacterClass, PatternError, type PatternNode } from './nodes.ts';
import type { ParsedPattern } from './parse.ts';

/** Slots are numeric registers, which backtracking restores. */
export type PatternStep =
  | { readonly op: 'letter'; readonly letters: CharacterClass }
  | { readonly op: 'edge'; readonly edge: Anchor }
  | { readonly op: 'again'; readonly group: number; readonly isSame: (left: number, right: number) => boolean }
  | { readonly op: 'jump'; readonly to: number }
  /** Continues at `first`, and backtracks to `second` on failure. */
  | { readonly op: 'choose'; readonly first: number; readonly second: number }
  /** Saves the text position. */
  | { readonly op: 'keep'; readonly slot: number }
  /** Ends a group that began at the position in `slot`. */
  | { readonly op: 'capture'; readonly group: number; readonly slot: number }
  /** Jumps to `to` if no input was consumed since `slot` was saved, which prevents an infinite loop. */
  | { readonly op: 'leaveIfStill'; readonly slot: number; readonly to: number }
  /** Saves the depth of the backtracking stack. */
  | { readonly op: 'countChoices'; readonly slot: number }
  /** Discards the choice points above the saved depth. */
  | { readonly op: 'settle'; readonly slot: number }
  /** Like `settle`, but then fails. */
  | { readonly op: 'refute'; readonly slot: number }
  /** Restores the position saved in `slot`. */
  | { readonly op: 'return'; readonly slot: number }
  /** Fails unless this is the position in `slot`. */
  | { readonly op: 'beAt'; readonly slot: number }
  /** Goes one character back in the text. */
  | { readonly op: 'stepBack' }
  | { readonly op: 'end' };

export interface PatternProgram {
  readonly steps: readonly PatternStep[];
  /** The first slots hold the start and end of each group. Group 0 is the whole match. */
  readonly slotCount: number;
  readonly groupCount: number;
}

/** Counted repetitions such as `{1,1000}` are unrolled. */
const maxSteps = 50_000;

export function compileProgram({ node, groupCount }: ParsedPattern): PatternProgram {
  const writer = new Writer(groupCount);
  writer.write(node);
  writer.steps.push({ op: 'end' });
  return { steps: writer.steps, slotCount: writer.slotCount, groupCount };
}

class Writer {
  readonly steps: PatternStep[] = [];
  slotCount: number;
  private readonly groupCount: number;

  constructor(groupCount: number) {
    this.groupCount = groupCount;
    this.slotCount = 2 * (groupCount + 1);
  }

  write(node: PatternNode): void {
    if (this.steps.length > maxSteps) throw new PatternError('it is too long when its repetitions are expanded');
    if (node.kind === 'letter') this.steps.push({ op: 'letter', letters: node.letters });
    else if (node.kind === 'edge') this.steps.push({ op: 'edge', edge: node.edge });
    else if (node.kind === 'again') this.backreference(node);
    else if (node.kind === 'sequence') for (const part of node.parts) this.write(part);
    else if (node.kind === 'either') this.alternation(node.ways);
    else if (node.kind === 'repeat') this.repeat(node);
    else if (node.kind === 'group') this.group(node);
    else if (node.kind === 'atomic') this.atomic(node.body);
    else this.lookaround(node);
  }

  private slot(): number {
    return this.slotCount++;
  }

  /** A backreference to a nonexistent group never matches. */
  private backreference({ group, isSame }: Extract<PatternNode, { kind: 'again' }>): void {
    const groupExists = group <= this.groupCount;
    this.steps.push(groupExists ? { op: 'again', group, isSame } : { op: 'edge', edge: () => false });
  }

  private alternation(ways: readonly PatternNode[]): void {
    const exits: number[] = [];
    for (const [index, way] of ways.entries()) {
      const choice = this.reserve();
      this.write(way);
      if (index === ways.length - 1) this.steps[choice] = { op: 'jump', to: choice + 1 };
      else {
        exits.push(this.reserve());
        this.steps[choice] = { op: 'choose', first: choice + 1, second: this.steps.length };
      }
    }
    for (const exit of exits) this.steps[exit] = { op: 'jump', to: this.steps.length };
  }

  private group({ body, group }: Extract<PatternNode, { kind: 'group' }>): void {
    const slot = this.slot();
    this.steps.push({ op: 'keep', slot });
    this.write(body);
    this.steps.push({ op: 'capture', group, slot });
  }

  /** As in Java, an empty iteration ends the loop, even below the minimum count. */
  private repeat({ body, min, max, isLazy }: Extract<PatternNode, { kind: 'repeat' }>): void {
    const slot = canBeEmpty(body) ? this.slot() : null;
    const choices: number[] = [];
    const leaves: number[] = [];
    const isEndless = max === Number.POSITIVE_INFINITY;
    for (let times = 0; times < (isEndless ? min + 1 : max); times++) {
      const start = this.steps.length;
      if (times >= min) choices.push(this.reserve());
      if (slot !== null) this.steps.push({ op: 'keep', slot });
      this.write(body);
      if (slot !== null) leaves.push(this.reserve());
      if (isEndless && times === min) this.steps.push({ op: 'jump', to: start });
    }
    const exit = this.steps.length;
    for (const choice of choices) {
      this.steps[choice] = isLazy
        ? { op: 'choose', first: exit, second: choice + 1 }
        : { op: 'choose', first: choice + 1, second: exit };
    }
    if (slot !== null) for (const leave of leaves) this.steps[leave] = { op: 'leaveIfStill', slot, to: exit };
  }

  private atomic(body: PatternNode): void {
    const slot = this.slot();
    this.steps.push({ op: 'countChoices', slot });
    this.write(body);
    this.steps.push({ op: 'settle', slot });
  }

  private lookaround({ body, isBehind, isNegative }: Extract<PatternNode, { kind: 'look' }>): void {
    const [choices, here] = [this.slot(), this.slot()];
    this.steps.push({ op: 'countChoices', slot: choices }, { op: 'keep', slot: here });
    const isAbsent = isNegative ? this.reserve() : null;
    if (isBehind) {
      // Tries the positions before this one, the nearest first.
      const loop = this.steps.length;
      this.steps.push({ op: 'jump', to: loop + 2 }, { op: 'stepBack' });
      this.steps.push({ op: 'choose', first: loop + 3, second: loop + 1 });
    }
    this.write(body);
    if (isBehind) this.steps.push({ op: 'beAt', slot: here });
    if (isAbsent === null) this.steps.push({ op: 'settle', slot: choices }, { op: 'return', slot: here });
    else {
      this.steps.push({ op: 'refute', slot: choices });
      this.steps[isAbsent] = { op: 'choose', first: isAbsent + 1, second: this.steps.length };
    }
  }

  /** Reserves a placeholder for an instruction whose jump target is not known yet. */
  private reserve(): number {
    return this.steps.push({ op: 'end' }) - 1;
  }
}

function canBeEmpty(node: PatternNode): boolean {
  if (node.kind === 'letter') return false;
  if (node.kind === 'sequence') return node.parts.every(canBeEmpty);
  if (node.kind === 'either') return node.ways.some(canBeEmpty);
  if (node.kind === 'repeat') return node.min === 0 || canBeEmpty(node.body);
  return node.kind === 'group' || node.kind === 'atomic' ? canBeEmpty(node.body) : true;
}
