import { inverse, property, shorthands } from './letters.ts';
import { type CharacterClass, PatternError } from './nodes.ts';

export interface Flags {
  readonly ignoresCase: boolean;
  /** Extends `ignoresCase` to non-ASCII letters. */
  readonly foldsUnicode: boolean;
  readonly dotAll: boolean;
  readonly multiline: boolean;
}

const controls: Readonly<Record<string, number>> = { a: 7, e: 27, f: 12, n: 10, r: 13, t: 9 };

/** A cursor over the pattern text, with the flags in effect at its position. */
export class Source {
  flags: Flags = { ignoresCase: false, foldsUnicode: false, dotAll: false, multiline: false };
  private readonly codes: number[] = [];
  /** Whether a character is between `\Q` and `\E`, and so a literal. */
  private readonly isQuoted: boolean[] = [];
  private at = 0;

  constructor(text: string) {
    let isQuoted = false;
    for (let at = 0; at < text.length; ) {
      const two = text.slice(at, at + 2);
      if (two === (isQuoted ? '\\E' : '\\Q')) {
        isQuoted = !isQuoted;
        at += 2;
        continue;
      }
      // Consume escapes as pairs, so that the second backslash of \\Q does not start a quotation.
      for (let left = two[0] === '\\' && !isQuoted && two.length === 2 ? 2 : 1; left > 0; left--) {
        const code = text.codePointAt(at)!;
        this.codes.push(code);
        this.isQuoted.push(isQuoted);
        at += code > 0xffff ? 2 : 1;
      }
    }
  }

  get isAtEnd(): boolean {
    return this.at === this.codes.length;
  }

  /** The next character if it can be a metacharacter; otherwise an empty string. */
  peek(ahead = 0): string {
    const at = this.at + ahead;
    return at < this.codes.length && !this.isQuoted[at] ? String.fromCodePoint(this.codes[at]!) : '';
  }

  sees(sign: string): boolean {
    return this.peek() === sign;
  }

  take(sign: string): boolean {
    const isNext = this.sees(sign);
    if (isNext) this.at++;
    return isNext;
  }

  next(): number {
    if (this.isAtEnd) throw new PatternError('unexpected end of pattern');
    return this.codes[this.at++]!;
  }

  /** Returns the text before `sign`, and consumes both. */
  until(sign: string): string {
    const start = this.at;
    while (!this.sees(sign)) this.next();
    return String.fromCodePoint(...this.codes.slice(start, this.at++));
  }

  /** Matches one code point, in either case if the pattern is case-insensitive. */
  one(code: number): CharacterClass {
    return this.range(code, code);
  }

  range(first: number, last: number): CharacterClass {
    const { ignoresCase, foldsUnicode } = this.flags;
    const isIn: CharacterClass = (code) => code >= first && code <= last;
    if (!ignoresCase) return isIn;
    if (!foldsUnicode) return (code) => isIn(code) || (isAsciiLetter(code) && isIn(code ^ 32));
    return (code) => isIn(code) || isIn(upper(code)) || isIn(lower(upper(code)));
  }

  /** The case-folding function for the current flags. */
  get fold(): (code: number) => number {
    const { ignoresCase, foldsUnicode } = this.flags;
    if (!ignoresCase) return (code) => code;
    return foldsUnicode ? (code) => lower(upper(code)) : (code) => (isAsciiLetter(code) ? code | 32 : code);
  }

  /** Parses an escape sequence as a character class or a single code point. */
  escaped(): CharacterClass {
    const sign = this.peek();
    const known = Object.hasOwn(shorthands, sign.toLowerCase()) ? shorthands[sign.toLowerCase()]! : undefined;
    if (known !== undefined) {
      this.at++;
      return sign === sign.toLowerCase() ? known : inverse(known);
    }
    if (sign !== 'p' && sign !== 'P') return this.one(this.escapedCode());
    this.at++;
    const name = this.take('{') ? this.until('}') : String.fromCodePoint(this.next());
    const letters = property(name, this.flags.ignoresCase);
    return sign === 'p' ? letters : inverse(letters);
  }

  /** A single code point after a backslash. */
  escapedCode(): number {
    const code = this.next();
    const sign = String.fromCodePoint(code);
    if (Object.hasOwn(controls, sign)) return controls[sign]!;
    if (sign === '0') return Number.parseInt(this.digits(/^(?:[0-3][0-7]{0,2}|[0-7]{1,2})/, '\\0'), 8);
    if (sign === 'x') {
      if (!this.take('{')) return Number.parseInt(this.digits(/^[0-9a-f]{2}/i, '\\x'), 16);
      const hex = this.until('}');
      const named = /^[0-9a-f]{1,8}$/i.test(hex) ? Number.parseInt(hex, 16) : Number.POSITIVE_INFINITY;
      if (named > 0x10ffff) throw new PatternError(`\\x{${hex}} is not a valid code point`);
      return named;
    }
    if (sign === 'u') return this.unicode();
    if (sign === 'c') return this.next() ^ 64;
    if (/[A-Za-z1-9]/.test(sign)) throw new PatternError(`\\${sign} is not supported here`);
    return code;
  }

  /** A surrogate pair may be written as two escapes. */
  private unicode(): number {
    const unit = (): number => Number.parseInt(this.digits(/^[0-9a-f]{4}/i, '\\u'), 16);
    const first = unit();
    const start = this.at;
    if (first >= 0xd800 && first < 0xdc00 && this.take('\\') && this.take('u')) {
      const pair = String.fromCharCode(first, unit()).codePointAt(0)!;
      if (pair > 0xffff) return pair;
    }
    this.at = start;
    return first;
  }

  private digits(form: RegExp, what: string): string {
    const ahead = [0, 1, 2, 3].map((each) => this.peek(each)).join('');
    const [found] = form.exec(ahead) ?? [];
    if (found === undefined) throw new PatternError(`${what} needs digits`);
    this.at += found.length;
    return found;
  }
}

function isAsciiLetter(code: number): boolean {
  return (code >= 65 && code <= 90) || (code >= 97 && code <= 122);
}

function upper(code: number): number {
  return singleCodePointOr(String.fromCodePoint(code).toUpperCase(), code);
}

function lower(code: number): number {
  return singleCodePointOr(String.fromCodePoint(code).toLowerCase(), code);
}

/** Applies a case mapping only if it yields a single code point. */
function singleCodePointOr(text: string, code: number): number {
  const found = text.codePointAt(0)!;
  return text.length === (found > 0xffff ? 2 : 1) ? found : code;
}
