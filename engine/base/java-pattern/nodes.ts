/** Whether a code point belongs to a set. */
export type CharacterClass = (code: number) => boolean;

/** Whether an edge, such as `^`, is at a position in the text. The text is given as code points. */
export type Edge = (text: readonly number[], at: number) => boolean;

/** A parsed expression. */
export type PatternNode =
  | { readonly kind: 'letter'; readonly letters: CharacterClass }
  | { readonly kind: 'edge'; readonly edge: Edge }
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
  /** Once it has matched, it is not tried in another way. */
  | { readonly kind: 'atomic'; readonly body: PatternNode }
  | { readonly kind: 'look'; readonly body: PatternNode; readonly isBehind: boolean; readonly isNegative: boolean }
  /** The text that a group matched last. */
  | { readonly kind: 'again'; readonly group: number; readonly isSame: (left: number, right: number) => boolean };

/** An expression is invalid, or has a part that is not supported. The message says which. */
export class PatternError extends Error {}
