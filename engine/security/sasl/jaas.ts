/** `sasl.jaas.config`: login modules with their options, in the form of Java's JAAS files. */

export interface LoginModule {
  /** The name of a Java class. Here it only tells which mechanism the options are for. */
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

/** The message contains no part of the text, which holds passwords. */
export class JaasError extends Error {}

const flags: ReadonlySet<string> = new Set(['REQUIRED', 'REQUISITE', 'SUFFICIENT', 'OPTIONAL']);

/**
 * Parses one or more `MODULE FLAG KEY=VALUE ... ;` entries. As in Apache Kafka, values may be single- or double-quoted
 * with Java's escapes, and must be quoted if they contain whitespace or any of = ; / ' ". Throws JaasError.
 */
export function parseJaas(text: string): LoginModule[] {
  const tokens = new Tokens(text);
  const modules: LoginModule[] = [];
  for (let token = tokens.next(); token !== null; token = tokens.next()) modules.push(parseModule(token, tokens));
  if (modules.length === 0) throw new JaasError('Login module not specified in JAAS config');
  return modules;
}

function parseModule(first: Token, tokens: Tokens): LoginModule {
  if (first.kind === 'sign') throw new JaasError('Login module not specified in JAAS config');
  const flag = tokens.next();
  if (flag === null) throw new JaasError('Login module control flag not specified in JAAS config');
  if (flag.kind === 'sign') throw new JaasError('Login module control flag is not available in the JAAS config');
  if (!flags.has(flag.text.toUpperCase())) {
    throw new JaasError('Invalid login module control flag in JAAS config: the first word after the class is required');
  }
  const options = new Map<string, string>();
  for (let key = tokens.next(); ; key = tokens.next()) {
    if (key === null) throw new JaasError('JAAS config entry not terminated by semi-colon');
    if (key.kind === 'sign' && key.text === ';') return { name: first.text, options };
    const sign = tokens.next();
    const value = sign?.kind === 'sign' && sign.text === '=' ? tokens.next() : null;
    if (value === null || value.kind === 'sign') {
      const name = key.kind === 'word' && options.size === 0 ? ` '${key.text}'` : '';
      throw new JaasError(`Value not specified for key${name} in JAAS config`);
    }
    options.set(key.text, value.text);
  }
}

interface Token {
  /** A sign is one of = and ;, or another single character outside of words. */
  readonly kind: 'word' | 'sign';
  readonly text: string;
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/**
 * Splits the text into words, quoted texts and signs, without comments. The rules are those of Java's StreamTokenizer
 * with Apache Kafka's settings.
 */
class Tokens {
  private readonly text: string;
  private at = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** Null at the end. */
  next(): Token | null {
    this.skipWhitespace();
    const first = this.text[this.at];
    if (first === undefined) return null;
    if (first === '"' || first === "'") return { kind: 'word', text: this.quoted(first) };
    if (!isWordCharacter(first)) {
      this.at++;
      return { kind: 'sign', text: first };
    }
    const start = this.at;
    while (this.at < this.text.length && isWordCharacter(this.text[this.at]!)) this.at++;
    return { kind: 'word', text: this.text.slice(start, this.at) };
  }

  private skipWhitespace(): void {
    for (; this.at < this.text.length; this.at++) {
      const letter = this.text[this.at]!;
      if (letter === '/') this.skipComment();
      else if (letter > ' ') return;
    }
  }

  /** Ends at the comment's last character. A single slash also begins a comment. */
  private skipComment(): void {
    const isBlock = this.text[this.at + 1] === '*';
    const end = isBlock
      ? this.text.indexOf('*/', this.at + 2) + 1
      : this.text.slice(this.at).search(/[\r\n]/) + this.at;
    this.at = end <= this.at ? this.text.length : end;
  }

  /** An unterminated string ends at the end of its line. */
  private quoted(quote: string): string {
    let text = '';
    for (this.at++; this.at < this.text.length; ) {
      const letter = this.text[this.at]!;
      if (letter === '\n' || letter === '\r') return text;
      this.at++;
      if (letter === quote) return text;
      text += letter === '\\' ? this.escaped() : letter;
    }
    return text;
  }

  private escaped(): string {
    const octal = /^(?:[0-3][0-7]{0,2}|[0-7]{1,2})/.exec(this.text.slice(this.at, this.at + 3));
    if (octal !== null) {
      this.at += octal[0].length;
      return String.fromCharCode(Number.parseInt(octal[0], 8));
    }
    const letter = this.text[this.at++] ?? '';
    return escapes[letter] ?? letter;
  }
}

function isWordCharacter(letter: string): boolean {
  const isNamed = letter === ';' || letter === '=' || letter === '/' || letter === '"' || letter === "'";
  const isOther = letter > '\x80' && letter < '\xa0';
  return letter > ' ' && !isNamed && !isOther;
}
