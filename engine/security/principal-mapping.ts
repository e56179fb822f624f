import { type Groups, JavaPattern } from '../base/java-pattern/java-pattern.ts';
import { PatternError } from '../base/java-pattern/nodes.ts';
import { PatternEffortError } from '../base/java-pattern/run.ts';
import { ConfigError } from '../metadata/config/types.ts';

/** `ssl.principal.mapping.rules`: turns the subject of a client's certificate into a user name. */
export interface PrincipalRules {
  nameOf(subject: string): MappedName;
}

/** If the name is rejected, the client is disconnected. */
export type MappedName = { readonly name: string } | { readonly error: string };

/** Returns null if the rule does not match the subject. */
type Rule = (subject: string) => MappedName | null;

export const principalRulesKey = 'ssl.principal.mapping.rules';
const rule = /\s*(?:(DEFAULT)|(RULE):((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)|)\s*(?:,|$)/y;

/** Reads the rules, whose patterns are Java's. The first one that matches applies. Throws ConfigError. */
export function principalRules(text: string): PrincipalRules {
  const rules: Rule[] = [];
  for (let at = 0; at < text.length; at = rule.lastIndex) {
    rule.lastIndex = at;
    const [, isDefault, isRule, pattern = '', replacement = '', letters = ''] =
      rule.exec(text) ?? throwInvalidRule(text);
    if (isDefault !== undefined) rules.push((name) => ({ name }));
    else if (isRule !== undefined) rules.push(replacementRule(pattern, replacement, letters));
  }
  return {
    nameOf(subject) {
      for (const apply of rules) {
        const mapped = apply(subject);
        if (mapped !== null) return mapped;
      }
      return { error: `no rule of ${principalRulesKey} matches` };
    },
  };
}

export function principalRulesError(text: string): string | null {
  try {
    principalRules(text);
    return null;
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

function throwInvalidRule(text: string): never {
  throw new ConfigError(
    `Invalid rule: \`${text}\`, should follow the format \`RULE:pattern/replacement/[LU]\` or DEFAULT`,
  );
}

function replacementRule(text: string, replacement: string, letters: string): Rule {
  const pattern = compile(text);
  const fill = replacementOf(replacement, pattern, false);
  return (subject) => {
    try {
      if (!pattern.matches(subject)) return null;
      if (typeof fill === 'string') return { error: `the replacement ${replacement} in ${principalRulesKey} ${fill}` };
      const name = pattern.replaceAll(subject, fill);
      return { name: letters === 'L' ? name.toLowerCase() : letters === 'U' ? name.toUpperCase() : name };
    } catch (error) {
      if (error instanceof PatternEffortError)
        return { error: `the pattern ${text} in ${principalRulesKey} takes too long for it` };
      throw error;
    }
  };
}

function compile(text: string): JavaPattern {
  try {
    return new JavaPattern(text);
  } catch (error) {
    if (error instanceof PatternError)
      throw new ConfigError(`${principalRulesKey} has the pattern ${text}: ${error.message}`);
    throw error;
  }
}

/**
 * Compiles a replacement with `$1` or `${name}` references, or returns an error message. Unless `isStrict`, an
 * out-of-range group number is a literal if the pattern has any groups, as in Apache Kafka's certificate rules.
 */
export function replacementOf(
  replacement: string,
  { groupCount, groupNames }: JavaPattern,
  isStrict: boolean,
): ((groups: Groups) => string) | string {
  const parts: (string | number)[] = [];
  for (const [part, literal, name, digits] of replacement.matchAll(/\\(.)|\$\{([^}]*)\}|\$([0-9]+)|[^\\$]+|./gs)) {
    if (part === '\\') return 'ends with a backslash';
    if (part === '$') return 'has a $ without a group';
    if (literal !== undefined) parts.push(literal);
    else if (name !== undefined) {
      const group = groupNames.get(name);
      if (group === undefined) return `refers to an unknown group: ${name}`;
      parts.push(group);
    } else if (digits === undefined) parts.push(part);
    else {
      const length = digitsOfGroup(digits, groupCount);
      if (length === 0 && (isStrict || groupCount === 0)) return `refers to an unknown group: ${digits}`;
      parts.push(length === 0 ? '$' : Number(digits.slice(0, length)), digits.slice(length));
    }
  }
  return (groups) => parts.map((part) => (typeof part === 'string' ? part : (groups[part] ?? ''))).join('');
}

/** How many of the digits form a group number. The rest are literals. */
function digitsOfGroup(digits: string, groupCount: number): number {
  let length = 0;
  while (length < digits.length && Number(digits.slice(0, length + 1)) <= groupCount) length++;
  return length;
}
