import { InvalidSchema } from '../schema-format.ts';
import { unquoted } from './octets.ts';

const blank = /\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\//y;
/** Names, numbers, texts and signs. A name may begin or end with a dot. */
const token =
  /\.?[A-Za-z_][\w.]*|\.?\d[\w.]*(?:(?<=[eE])[+-]\d+)?|"[^"\\\n]*(?:\\[^\n][^"\\\n]*)*"|'[^'\\\n]*(?:\\[^\n][^'\\\n]*)*'|\S/y;

/** The meaningful parts of a .proto text, one after the other. */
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

  /** Returns the current token, and goes on to the next. */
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

  /** The name of something new. */
  name(): string {
    if (!/^[A-Za-z_]\w*$/.test(this.current)) throw this.fault('a name is expected');
    return this.next();
  }

  /** Names with dots between them, and perhaps one before them. */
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

  /** One or several texts, which are one. */
  quoted(): string {
    let whole = '';
    do {
      if (!this.isText || this.current.length < 2) throw this.fault('a quoted string is expected');
      whole += unquoted(this.next().slice(1, -1));
    } while (this.isText);
    return whole;
  }

  /** Names the line, because people look for it there. */
  fault(reason: string): InvalidSchema {
    const line = this.text.slice(0, this.at).split('\n').length;
    const found = this.current === '' ? 'the end' : `"${this.current.slice(0, 100)}"`;
    return new InvalidSchema(`line ${line}: ${reason}, but found ${found}`);
  }
}
