import { dynamicOnlyBrokerKeys, nodeKeys } from '../../../engine/metadata/config/definitions.ts';
import { brokerSynonyms } from '../../../engine/metadata/config/synonyms.ts';
import { isSensitive } from '../../../engine/metadata/config/types.ts';

export const hidden = '[hidden]';

/** A shorter value would be found by chance in all kinds of texts. */
const shortestSecret = 6;

/** Forms in which secrets appear in texts. No pattern goes back further than a bounded piece. */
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
   * The properties of a node, without passwords. A key that Millrace does not know may hold one too, and so may its
   * name if it has no value: that is a line of a secret that was not continued properly.
   */
  withoutSecrets(properties: ReadonlyMap<string, string>): Record<string, string> {
    const shown = [...properties].map(([name, value], at): [string, string] => {
      const key = brokerSynonyms(name)
        .map((each) => nodeKeys.get(each) ?? dynamicOnlyBrokerKeys.get(each))
        .find((each) => each !== undefined);
      if (key !== undefined && !isSensitive(key.type)) return [name, value];
      const quoted = Array.from(value.matchAll(/(?:password|secret|user_\w+)\s*=\s*"([^"]*)"/gi), ([, text]) => text!);
      // A value that is no password by its key, and could be a number or a flag, is not searched for in other texts.
      if (key !== undefined || !/^[\d.]*$|^(true|false)$/.test(value)) this.note(value, ...quoted);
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

  private note(...values: readonly string[]): void {
    for (const value of values.map((each) => each.trim())) {
      if (value.length >= shortestSecret) this.known.add(value).add(JSON.stringify(value).slice(1, -1));
    }
  }
}
