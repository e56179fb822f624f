import { dynamicOnlyBrokerKeys, nodeKeys } from '#engine/metadata/config/definitions.ts';
import { brokerSynonyms } from '#engine/metadata/config/synonyms.ts';
import { isSensitive } from '#engine/metadata/config/types.ts';

export const hidden = '[hidden]';

/** Shorter values would cause false positives. */
const minSecretLength = 6;

/** Patterns that match secrets. All have bounded backtracking. */
const forms: readonly (readonly [RegExp, string])[] = [
  [/(:\/\/)[^\s/"]{1,500}@/g, `$1${hidden}@`],
  [/(https?:\/\/[^\s?"]{1,500}\?)[^\s"\\]+/g, `$1${hidden}`],
  [/\b(Bearer|Basic)( |%20)[\w.~+/=%-]{8,}/g, `$1 ${hidden}`],
  [/\beyJ[\w-]{8,4000}\.[\w-]{8,}\.[\w-]*/g, hidden],
  [/((?:password|secret)\\?"? ?[=:] ?\\?")[^"\\\n]+/gi, `$1${hidden}`],
  [/((?:password|secret) ?= ?)[^\s"\\,;]+/gi, `$1${hidden}`],
  [/-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----[\w\s+/=\\]+/g, hidden],
];

/** Keeps secrets out of a bundle. */
export class Secrets {
  private readonly known = new Set<string>();

  /**
   * A node's properties with passwords redacted. Unknown keys may hold secrets too. So may a key without a value, which
   * can be a badly continued line of a multi-line secret.
   */
  withoutSecrets(properties: ReadonlyMap<string, string>): Record<string, string> {
    const shown = [...properties].map(([name, value], at): [string, string] => {
      const key = brokerSynonyms(name)
        .map((each) => nodeKeys.get(each) ?? dynamicOnlyBrokerKeys.get(each))
        .find((each) => each !== undefined);
      if (key !== undefined && !isSensitive(key.type)) return [name, value];
      const quoted = Array.from(value.matchAll(/(?:password|secret|user_\w+)\s*=\s*"([^"]*)"/gi), ([, text]) => text!);
      // Numbers and booleans under unknown keys are not redacted from other text.
      if (key !== undefined || !/^[\d.]*$|^(true|false)$/.test(value)) this.register(value, ...quoted);
      return [key !== undefined || /^[a-z][\w-]*(\.[\w-]+)+$/.test(name) ? name : `(key ${at + 1})`, hidden];
    });
    return Object.fromEntries(shown);
  }

  /** Removes the secrets that were seen in properties, and whatever looks like one. */
  clean(text: string): string {
    const longestFirst = [...this.known].sort((a, b) => b.length - a.length);
    const rest = longestFirst.reduce((left, secret) => left.replaceAll(secret, hidden), text);
    return forms.reduce((left, [form, replacement]) => left.replace(form, replacement), rest);
  }

  private register(...values: readonly string[]): void {
    for (const value of values.map((each) => each.trim())) {
      if (value.length >= minSecretLength) this.known.add(value).add(JSON.stringify(value).slice(1, -1));
    }
  }
}
