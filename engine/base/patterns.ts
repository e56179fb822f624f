/**
 * Evaluates client-supplied regular expressions. Matching time grows with the input length, but a pattern with many
 * repetitions is expensive per character, so shards offload such patterns to another thread.
 */
export interface Patterns {
  /** The error in an expression; null if it is valid. */
  faultIn(pattern: string): Promise<string | null>;
  /** Returns the names that each pattern matches in full. An invalid pattern matches nothing. */
  match(patterns: readonly string[], names: readonly string[]): Promise<readonly (readonly string[])[]>;
}

/** Rejects every pattern, for contexts without a regular expression engine. */
export const noPatterns: Patterns = {
  faultIn: async () => 'there is no engine for regular expressions',
  match: async (patterns) => patterns.map(() => []),
};

export const patternLimits = {
  /** Limits for matching inline on a shard: the pattern length, and the number of names times patterns. */
  lengthHere: 100,
  namesHere: 500,
  /** Names that a background thread gets at a time. */
  namesAtOnce: 5000,
} as const;
