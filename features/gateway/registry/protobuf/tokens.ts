import { InvalidSchema } from '../schema-format.ts';
import { unquoted } from './octets.ts';

const blank = /\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\//y;
/** Names, numbers, strings and symbols. A name may start or end with a dot. */
const token =
  /\.?[A-Za-z_][\w.]*|\.?\d[\w.]*(?:(?<=[eE])[+-]\d+)?|"[^"\\\n]*(?:\\[^\n][^"\\\n]*)*"|'[^'\\\n]*(?:\\[^\n][^'\\\n]*)*'|\S/y;

/** A tokenizer for .proto text. */
export class Tokens {
  /** Empty at the end. */
  current = '';
  private readonly text: string;
  private at = 0;
  private end = 0;

  constructor(text: string) {
    this.text = text;
    this.next();
  }

  /** Returns the current token and advances. */
  next(): string {
    const passed = this.current;
    this.at = this.end;
    blank.lastIndex = this.at;
    while (blank.test(this.text)) this.at = blank.lastIndex;
    token.lastIndex = this.at;
    this.current = token.exec(this.text)?.[0] ?? '';
    this.end = this.at + this.current.length;
    return passed;
  }

  takeIf(wanted: string): boolean {
    if (this.current !== wanted) return false;
    this.next();
    return true;
  }

  take(wanted: string): void {
    if (!this.takeIf(wanted)) throw this.fault(`"${wanted}" is expected`);
  }

  /** Reads an unqualified identifier. */
  name(): string {
    if (!/^[A-Za-z_]\w*$/.test(this.current)) throw this.fault('a name is expected');
    return this.next();
  }

  /** Reads a dotted name, with an optional leading dot. */
  path(): string {
    if (!/^\.?[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*$/.test(this.current)) throw this.fault('a name is expected');
    return this.next();
  }

  integer(): number {
    const sign = this.takeIf('-') ? -1 : 1;
    const written = this.current;
    const value = /^0[0-7]+$/.test(written) ? Number.parseInt(written, 8) : Number(written);
    if (!/^\d/.test(written) || !Number.isInteger(value) || value > 2 ** 31)
      throw this.fault('a whole number is expected');
    this.next();
    return sign * value;
  }

  get isText(): boolean {
    return this.current.startsWith('"') || this.current.startsWith("'");
  }

  /** Reads and concatenates adjacent string literals. */
  quoted(): string {
    let whole = '';
    do {
      if (!this.isText || this.current.length < 2) throw this.fault('a quoted string is expected');
      whole += unquoted(this.next().slice(1, -1));
    } while (this.isText);
    return whole;
  }

  /** Builds a syntax error with the line number. */
  fault(reason: string): InvalidSchema {
    const line = this.text.slice(0, this.at).split('\n').length;
    const found = this.current === '' ? 'the end' : `"${this.current.slice(0, 100)}"`;
    return new InvalidSchema(`line ${line}: ${reason}, but found ${found}`);
  }
}
