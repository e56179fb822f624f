/** Whether a code point belongs to a set. */
export type CharacterClass = (code: number) => boolean;

/** Whether an anchor, such as `^`, matches at a position. The text is given as code points. */
export type Anchor = (text: readonly number[], at: number) => boolean;

/** A parsed expression. */
export type PatternNode =
  | { readonly kind: 'letter'; readonly letters: CharacterClass }
  | { readonly kind: 'edge'; readonly edge: Anchor }
  | { readonly kind: 'sequence'; readonly parts: readonly PatternNode[] }
  | { readonly kind: 'either'; readonly ways: readonly PatternNode[] }
  | {
      readonly kind: 'repeat';
      readonly body: PatternNode;
      readonly min: number;
      readonly max: number;
      readonly isLazy: boolean;
    }
  /** Capturing groups have numbers from 1. */
  | { readonly kind: 'group'; readonly body: PatternNode; readonly group: number }
  /** An atomic group, into which the matcher never backtracks. */
  | { readonly kind: 'atomic'; readonly body: PatternNode }
  | { readonly kind: 'look'; readonly body: PatternNode; readonly isBehind: boolean; readonly isNegative: boolean }
  /** A backreference. */
  | { readonly kind: 'again'; readonly group: number; readonly isSame: (left: number, right: number) => boolean };

/** An expression is invalid, or has a part that is not supported. The message says which. */
export class PatternError extends Error {}
