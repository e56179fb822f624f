/**
 * Regular expressions of clients. The time for each grows with the length of the text, but an expression with many
 * repetitions takes long for every character, so a shard leaves such expressions to another thread.
 */
export interface Patterns {
  /** The error in an expression; null if it is valid. */
  faultIn(pattern: string): Promise<string | null>;
  /** For each expression the names that it matches as a whole. An invalid expression matches none. */
  match(patterns: readonly string[], names: readonly string[]): Promise<readonly (readonly string[])[]>;
}

/** For places without an engine for regular expressions: refuses all of them. */
export const noPatterns: Patterns = {
  faultIn: async () => 'there is no engine for regular expressions',
  match: async (patterns) => patterns.map(() => []),
};

export const patternLimits = {
  /** Limits for what a shard matches itself: the length of an expression, and the number of names times expressions. */
  lengthHere: 100,
  namesHere: 500,
  /** Names that a background thread gets at a time. */
  namesAtOnce: 5000,
} as const;
