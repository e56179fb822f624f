import type { NamePattern } from '#client/reader.ts';
import { JavaPattern } from '#engine/base/java-pattern/java-pattern.ts';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { PatternEffortError } from '#engine/base/java-pattern/run.ts';
import { CommandError } from '#features/common/command-error.ts';

/**
 * Compiles a Java regular expression that must match the whole topic name, as in Apache Kafka's consumers. Throws
 * CommandError.
 */
export function topicPattern(text: string): NamePattern {
  return fullMatchPattern(text, (reason) => reason);
}

/** Compiles comma-separated regular expressions, each matching a whole name. Throws CommandError. */
export function namePattern(text: string): NamePattern {
  const alternatives = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+|["']+$/g, '');
  return fullMatchPattern(alternatives, () => `${alternatives} is an invalid regex.`);
}

/** @param formatMessage builds the message for an invalid expression. */
function fullMatchPattern(expression: string, formatMessage: (reason: string) => string): NamePattern {
  const pattern = wrapErrors(() => new JavaPattern(expression), formatMessage);
  return {
    test: (name) =>
      wrapErrors(
        () => pattern.matches(name),
        () => `${expression} takes too long to match ${name}`,
      ),
  };
}

function wrapErrors<T>(compute: () => T, formatMessage: (reason: string) => string): T {
  try {
    return compute();
  } catch (error) {
    if (!(error instanceof PatternError || error instanceof PatternEffortError)) throw error;
    throw new CommandError(formatMessage(error.message));
  }
}
