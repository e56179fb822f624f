import { type Patterns, patternLimits } from '../../base/patterns.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';

/** The visible topics that match each expression. With many topics, this thread only collects the names. */
export async function topicsOfPatterns(
  expressions: readonly string[],
  topics: TopicDirectory,
  patterns: Patterns,
  isVisible: (topic: string) => boolean = () => true,
): Promise<Map<string, string[]>> {
  const found = new Map(expressions.map((expression) => [expression, [] as string[]]));
  for (let row = 0; row < topics.rowCount; ) {
    const names: string[] = [];
    for (; row < topics.rowCount && names.length < patternLimits.namesAtOnce; row++) {
      if (topics.isLive(row)) names.push(topics.nameOf(row));
    }
    const matches = await patterns.match(expressions, names);
    for (const [index, expression] of expressions.entries()) {
      for (const name of matches[index]!) if (isVisible(name)) found.get(expression)!.push(name);
    }
  }
  return found;
}
