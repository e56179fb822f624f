import { type Patterns, patternLimits } from '#engine/base/patterns.ts';

export interface PatternTask {
  readonly patterns: readonly string[];
  readonly names: readonly string[];
}

/** For each expression, its error and the names that match. */
export interface PatternResult {
  readonly faults: readonly (string | null)[];
  readonly matches: readonly (readonly string[])[];
}

export async function tryPatterns({ patterns, names }: PatternTask): Promise<PatternResult> {
  // Loaded with the first expression, because few clients send one.
  const { RE2JS, RE2JSSyntaxException } = await import('re2js');
  const faults: (string | null)[] = [];
  const matches = patterns.map((pattern) => {
    try {
      const compiled = RE2JS.compile(pattern);
      faults.push(null);
      return names.filter((name) => compiled.matches(name));
    } catch (error) {
      if (!(error instanceof RE2JSSyntaxException)) throw error;
      faults.push(error.getDescription());
      return [];
    }
  });
  return { faults, matches };
}

/** Matches short expressions against few names inline, and passes all other work to `inBackground`. */
export class ClientPatterns implements Patterns {
  private readonly inBackground: (task: PatternTask) => Promise<PatternResult>;

  constructor(inBackground: (task: PatternTask) => Promise<PatternResult>) {
    this.inBackground = inBackground;
  }

  async faultIn(pattern: string): Promise<string | null> {
    return (await this.try({ patterns: [pattern], names: [] })).faults[0]!;
  }

  async match(patterns: readonly string[], names: readonly string[]): Promise<PatternResult['matches']> {
    return (await this.try({ patterns, names })).matches;
  }

  private try(task: PatternTask): Promise<PatternResult> {
    const { patterns, names } = task;
    const isQuick = patterns.every(isCheap) && patterns.length * names.length <= patternLimits.namesHere;
    return isQuick ? tryPatterns(task) : this.inBackground(task);
  }
}

/** Only counted repetition can make a short expression take thousands of steps. */
function isCheap(pattern: string): boolean {
  return pattern.length <= patternLimits.lengthHere && !pattern.includes('{');
}
