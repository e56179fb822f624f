/** House rules that can be checked automatically. Each one suggests a replacement. */
export interface Ban {
  readonly pattern: RegExp;
  readonly instead: string;
  /** Whether the rule applies to all sources or only to the pure folders. */
  readonly scope: 'all' | 'pure';
  /** Restricts the rule to files whose path matches. */
  readonly paths?: RegExp;
}

export const bans: readonly Ban[] = [
  { pattern: /\b(?:TODO|FIXME|XXX)\b/, instead: 'do it, or write the limit down in docs/', scope: 'all' },
  { pattern: /\bas any\b|:\s*any\b/, instead: 'a type, or unknown', scope: 'all' },
  { pattern: /@ts-(?:ignore|nocheck)/, instead: 'code that compiles', scope: 'all' },
  {
    pattern: /catch\s*(?:\([^)]*\))?\s*\{\s*\}/,
    instead: 'handle the failure, or say in a comment why it is none',
    scope: 'all',
  },
  { pattern: /\b(?:test|it|describe)\.(?:only|todo)\(/, instead: 'a test that runs', scope: 'all' },
  { pattern: /\.skip\(['"]/, instead: 'skipForWant, which does not skip where nothing may be missing', scope: 'all' },
  {
    pattern:
      /\b(?:most(?!Deliveries)|least(?!Busy))[A-Z]|[a-z](?<!'No)(?:Answer|Question|Refusal|Upkeep|LogIn)s?(?![a-z.'])/,
    instead: "Kafka's term: max, min, response, request, error, maintenance, authentication",
    scope: 'all',
  },
  {
    pattern: /Ms\)? \* 2 \*\* |Ms \*= 2\b|(\w+Ms) = .*Math\.min\((?:2 \* [\w.#]*\1|[\w.#]*\1 \* 2),/,
    instead: 'Backoff or backoffDelayMs of engine/base/backoff.ts',
    scope: 'all',
    paths: /^(?!test\/)/,
  },
  { pattern: /\bDate\.now\(|\bnew Date\(\)/, instead: 'the injected Clock', scope: 'pure' },
  { pattern: /\bMath\.random\(/, instead: 'the injected Random', scope: 'pure' },
  { pattern: /\bperformance\.now\(/, instead: 'the injected Clock', scope: 'pure' },
  {
    pattern: /^\s+(?:(?:static|readonly|async|get|set) )*#\w/,
    instead: 'private x',
    scope: 'all',
    paths: /^(?:bench|bin|cli|client|features(?!\/gateway|\/common\/schemas)|native-bindings|tools|workers)\//,
  },
];

export const maxFileLines = 500;

export interface Violation {
  readonly path: string;
  readonly line: number;
  readonly what: string;
}

/** Checks one file. Comments count for the word bans only. */
export function tidy(path: string, source: string, pure: boolean): Violation[] {
  const complaints: Violation[] = [];
  const lines = source.split('\n');
  if (lines.length - 1 > maxFileLines) {
    complaints.push({ path, line: lines.length, what: `${lines.length - 1} lines; at most ${maxFileLines}` });
  }
  lines.forEach((text, index) => {
    for (const ban of bans) {
      if ((ban.scope === 'pure' && !pure) || ban.paths?.test(path) === false) continue;
      if (ban.pattern.test(text)) {
        complaints.push({ path, line: index + 1, what: `${ban.pattern.source}: instead, ${ban.instead}` });
      }
    }
  });
  return complaints;
}
