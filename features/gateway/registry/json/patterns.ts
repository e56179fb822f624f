import { JavaPattern } from '#engine/base/java-pattern/java-pattern.ts';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { PatternEffortError } from '#engine/base/java-pattern/run.ts';

/** An unanchored match. */
export type TextMatcher = (text: string) => boolean;

/**
 * Only for threads with a time limit, because a match may never finish. Has fallbacks for escapes that JavaScript's
 * Unicode mode rejects, and for Java-only syntax. Throws PatternError.
 */
export function quickPattern(pattern: string): TextMatcher {
  const expression = expressionOf(pattern, 'u') ?? expressionOf(pattern, '');
  if (expression !== null) return (text) => expression.test(text);
  try {
    return javaPattern(pattern);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw new PatternError(`the pattern ${pattern} is invalid: ${error.message}`);
  }
}

/** Returns null if JavaScript cannot compile the pattern. */
function expressionOf(pattern: string, flags: string): RegExp | null {
  try {
    return new RegExp(pattern, flags);
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/**
 * For threads without a time limit. Exceeding the step limit counts as no match, and an unsupported pattern matches
 * nothing.
 */
export function boundedPattern(pattern: string): TextMatcher {
  try {
    return javaPattern(pattern);
  } catch (error) {
    if (error instanceof PatternError) return () => false;
    throw error;
  }
}

export function isPattern(pattern: string): boolean {
  try {
    quickPattern(pattern);
    return true;
  } catch (error) {
    if (error instanceof PatternError) return false;
    throw error;
  }
}

function javaPattern(pattern: string): TextMatcher {
  const whole = new JavaPattern(`[\\s\\S]*(?:${pattern})[\\s\\S]*`);
  return (text) => {
    try {
      return whole.matches(text);
    } catch (error) {
      if (error instanceof PatternEffortError) return false;
      throw error;
    }
  };
}
