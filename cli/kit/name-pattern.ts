import { JavaPattern } from '#engine/base/java-pattern/java-pattern.ts';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { PatternEffortError } from '#engine/base/java-pattern/run.ts';
import type { NamePattern } from '../../client/reader.ts';
import { CommandError } from './command-error.ts';

/** A regular expression of Java for whole names of topics, as Apache Kafka's consumers take it. Throws CommandError. */
export function topicPattern(text: string): NamePattern {
  return wholeNames(text, (reason) => reason);
}

/**
 * Names that a user chose: regular expressions separated by commas, each for the whole name. Throws CommandError.
 */
export function namePattern(text: string): NamePattern {
  const alternatives = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+|["']+$/g, '');
  return wholeNames(alternatives, () => `${alternatives} is an invalid regex.`);
}

/** @param error what users read if the expression is invalid. */
function wholeNames(expression: string, errorOf: (reason: string) => string): NamePattern {
  const pattern = orRefuse(() => new JavaPattern(expression), errorOf);
  return {
    test: (name) =>
      orRefuse(
        () => pattern.matches(name),
        () => `${expression} takes too long to match ${name}`,
      ),
  };
}

function orRefuse<T>(compute: () => T, errorOf: (reason: string) => string): T {
  try {
    return compute();
  } catch (error) {
    if (!(error instanceof PatternError || error instanceof PatternEffortError)) throw error;
    throw new CommandError(errorOf(error.message));
  }
}
