/** `sasl.kerberos.principal.to.local.rules`: maps a Kerberos principal to the user name that ACLs and quotas use. */
import { type Groups, JavaPattern } from '../../base/java-pattern/java-pattern.ts';
import { PatternError } from '../../base/java-pattern/nodes.ts';
import { PatternEffortError } from '../../base/java-pattern/run.ts';
import { ConfigError } from '../../metadata/config/types.ts';
import { type MappedName, replacementOf } from '../principal-mapping.ts';

export const kerberosRulesKey = 'sasl.kerberos.principal.to.local.rules';

interface KerberosName {
  readonly realm: string;
  /** A user or service, and optionally a host. */
  readonly components: readonly [string] | readonly [string, string];
}

export type ShortNamer = (principal: string, defaultRealm: string) => MappedName;

/** Returns null if the rule does not match the name. */
type Rule = (name: KerberosName, defaultRealm: string) => MappedName | null;

const ruleSyntax = /^RULE:\[(\d{1,9}):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?\/?([LU])?$/;

/** Null unless the principal is `name@REALM` or `name/host@REALM`. */
function parseKerberosName(principal: string): KerberosName | null {
  const [, first, host, realm = ''] = /^([^/@]*)(?:\/([^/@]*))?@([^/@]*)$/.exec(principal) ?? [];
  return first === undefined ? null : { realm, components: host === undefined ? [first] : [first, host] };
}

/** Reads the rules, of which the first that matches applies. Throws ConfigError. */
export function shortNamer(texts: readonly string[]): ShortNamer {
  const rules = texts.map((text) => (text === 'DEFAULT' ? defaultRule : parseRule(text)));
  return (principal, defaultRealm) => {
    if (!principal.includes('@')) return { name: principal };
    const name = parseKerberosName(principal);
    if (name === null) return { error: `Malformed Kerberos name: ${principal}` };
    try {
      for (const rule of rules) {
        const mapped = rule(name, defaultRealm);
        if (mapped !== null) return mapped;
      }
    } catch (error) {
      if (!(error instanceof PatternEffortError)) throw error;
      return { error: `a pattern in ${kerberosRulesKey} takes too long for ${principal}` };
    }
    return { error: `no rule of ${kerberosRulesKey} applies to ${principal}` };
  };
}

export function kerberosRulesError(texts: readonly string[]): string | null {
  try {
    shortNamer(texts);
    return null;
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

function defaultRule({ realm, components }: KerberosName, defaultRealm: string): MappedName | null {
  return realm === defaultRealm ? { name: components[0] } : null;
}

function parseRule(text: string): Rule {
  const [, count, format = '', filter, from, to = '', isGlobal, letters] = ruleSyntax.exec(text) ?? [];
  if (count === undefined) {
    throw new ConfigError(
      `Invalid rule: \`${text}\` in ${kerberosRulesKey} is neither DEFAULT nor RULE:[n:format](pattern)s/pattern/replacement/[g][/L|/U]`,
    );
  }
  const wanted = filter === undefined ? null : compile(filter);
  const replaced = from === undefined ? null : compile(from);
  const fill = replaced === null ? '' : replacementOf(to, replaced, true);
  const failure = (why: string): MappedName => ({ error: `the rule ${text} in ${kerberosRulesKey} ${why}` });
  return ({ realm, components }) => {
    if (components.length !== Number(count)) return null;
    const base = formatted(format, [realm, ...components]);
    if (base === null) return failure('names a component that does not exist');
    if (wanted !== null && !wanted.matches(base)) return null;
    const name = replaced === null ? base : substituted(base, replaced, fill, isGlobal !== undefined);
    if (name === null) return failure(`has a replacement that ${fill}`);
    if (/[/@]/.test(name)) return failure(`results in the non-simple name ${name}`);
    return { name: letters === 'L' ? name.toLowerCase() : letters === 'U' ? name.toUpperCase() : name };
  };
}

/** `$0` is the realm, and `$1` and `$2` are the components. Null if the format names anything else. */
function formatted(format: string, parts: readonly string[]): string | null {
  const partAt = (digits: string): string | undefined => (digits === '' ? undefined : parts[Number(digits)]);
  const pieces = format.split(/\$(\d*)/).map((piece, index) => (index % 2 === 0 ? piece : partAt(piece)));
  return pieces.includes(undefined) ? null : pieces.join('');
}

/** Null if the replacement is invalid. As in Java, that matters only if the pattern is found. */
function substituted(
  text: string,
  pattern: JavaPattern,
  fill: ((groups: Groups) => string) | string,
  isGlobal: boolean,
): string | null {
  let count = 0;
  const result = pattern.replaceAll(text, (groups) =>
    (count++ === 0 || isGlobal) && typeof fill !== 'string' ? fill(groups) : groups[0]!,
  );
  return count > 0 && typeof fill === 'string' ? null : result;
}

function compile(text: string): JavaPattern {
  try {
    return new JavaPattern(text);
  } catch (error) {
    if (error instanceof PatternError)
      throw new ConfigError(`${kerberosRulesKey} has the pattern ${text}: ${error.message}`);
    throw error;
  }
}
