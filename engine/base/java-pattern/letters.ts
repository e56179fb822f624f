/** The named character classes of Java regular expressions, such as `\w` and `\p{Lu}`. */
import { type CharacterClass, PatternError } from './nodes.ts';

/** A set in JavaScript's notation, without the brackets. */
function charactersIn(set: string): CharacterClass {
  const one = new RegExp(`^[${set}]$`, 'u');
  return (code) => one.test(String.fromCodePoint(code));
}

export function inverse(letters: CharacterClass): CharacterClass {
  return (code) => !letters(code);
}

const blank = '\\t\\p{Zs}';
const vertical = '\\n\\v\\f\\r\\x85\\u2028\\u2029';

/** Predefined character classes, such as `\d`. The upper-case form is the complement. */
export const shorthands: Readonly<Record<string, CharacterClass>> = {
  d: charactersIn('0-9'),
  h: charactersIn(`${blank}\\u180e`),
  s: charactersIn('\\t\\n\\v\\f\\r '),
  v: charactersIn(vertical),
  w: charactersIn('A-Za-z0-9_'),
};

const posixClasses: Readonly<Record<string, string>> = {
  ASCII: '\\0-\\x7f',
  Alnum: '0-9A-Za-z',
  Alpha: 'A-Za-z',
  Blank: ' \\t',
  Cntrl: '\\0-\\x1f\\x7f',
  Digit: '0-9',
  Graph: '!-~',
  Lower: 'a-z',
  Print: ' -~',
  Punct: '!-\\/:-@\\[-`\\{-~',
  Space: '\\t\\n\\v\\f\\r ',
  Upper: 'A-Z',
  XDigit: '0-9A-Fa-f',
};

const javaClasses: Readonly<Record<string, string>> = {
  L1: '\\0-\\xff',
  LD: '\\p{L}\\p{Nd}',
  all: '\\0-\\u{10ffff}',
  javaAlphabetic: '\\p{Alphabetic}',
  javaDigit: '\\p{Nd}',
  javaISOControl: '\\0-\\x1f\\x7f-\\x9f',
  javaIdeographic: '\\p{Ideographic}',
  javaLetter: '\\p{L}',
  javaLetterOrDigit: '\\p{L}\\p{Nd}',
  javaLowerCase: '\\p{Lowercase}',
  javaSpaceChar: '\\p{Z}',
  javaTitleCase: '\\p{Lt}',
  javaUpperCase: '\\p{Uppercase}',
};

/** Unicode binary properties, written `\p{IsNAME}` and case-insensitive. */
const binary: Readonly<Record<string, string>> = {
  ALPHABETIC: '\\p{Alphabetic}',
  ASSIGNED: '\\P{Cn}',
  CONTROL: '\\p{Cc}',
  DIGIT: '\\p{Nd}',
  HEX_DIGIT: '\\p{Nd}\\p{Hex_Digit}',
  IDEOGRAPHIC: '\\p{Ideographic}',
  LETTER: '\\p{L}',
  LOWERCASE: '\\p{Lowercase}',
  PUNCTUATION: '\\p{P}',
  TITLECASE: '\\p{Lt}',
  UPPERCASE: '\\p{Uppercase}',
  WHITE_SPACE: '\\p{White_Space}',
};

const category = /^(?:C[cfnos]?|L[Clmotu]?|M[cen]?|N[dlo]?|P[cdefios]?|S[ckmo]?|Z[lps]?)$/;
const anyCase: readonly (readonly [names: RegExp, set: string])[] = [
  [/^(?:Lower|Upper)$/, posixClasses.Alpha!],
  [/^(?:(?:Is|gc=|general_category=)?L[ltu])$/, '\\p{Lu}\\p{Ll}\\p{Lt}'],
  [/^(?:Is(?:low|upp|titl)ercase|Istitlecase|java(?:Lower|Upper|Title)Case)$/i, '\\p{Lowercase}\\p{Uppercase}\\p{Lt}'],
];

/** The set of `\p{NAME}`. Throws PatternError. */
export function property(name: string, ignoresCase: boolean): CharacterClass {
  const set = (ignoresCase ? anyCase.find(([names]) => names.test(name))?.[1] : undefined) ?? setOf(name);
  if (set === undefined) throw new PatternError(`unknown property ${name}`);
  try {
    return charactersIn(set);
  } catch {
    throw new PatternError(`unknown property ${name}`);
  }
}

function setOf(name: string): string | undefined {
  const [, key, value] = /^([^=]+)=(.+)$/.exec(name) ?? [];
  if (key !== undefined && value !== undefined) {
    if (/^(?:sc|script)$/i.test(key)) return script(value);
    return /^(?:gc|general_category)$/i.test(key) ? categoryClass(value) : undefined;
  }
  const [, rest] = /^Is(.+)$/.exec(name) ?? [];
  if (rest === undefined) return ownValue(posixClasses, name) ?? ownValue(javaClasses, name) ?? categoryClass(name);
  return ownValue(binary, rest.toUpperCase()) ?? categoryClass(rest) ?? script(rest);
}

function ownValue(table: Readonly<Record<string, string>>, name: string): string | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

function categoryClass(name: string): string | undefined {
  return category.test(name) ? `\\p{${name}}` : undefined;
}

/** JavaScript requires script names in canonical case, such as `Old_Italic`. */
function script(name: string): string | undefined {
  if (!/^\w+$/.test(name)) return undefined;
  const usual = name.toLowerCase().replace(/(?:^|_)[a-z]/g, (letter) => letter.toUpperCase());
  return `\\p{Script=${usual}}`;
}
