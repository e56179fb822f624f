/** Parses Java regular expressions (java.util.regex.Pattern). */

import { shorthands } from './letters.ts';
import { type Anchor, type CharacterClass, PatternError, type PatternNode } from './nodes.ts';
import { parseSet } from './parse-set.ts';
import { type Flags, Source } from './source.ts';

export interface ParsedPattern {
  readonly node: PatternNode;
  readonly groupCount: number;
  readonly groupNames: ReadonlyMap<string, number>;
}

/** Throws PatternError. */
export function parsePattern(text: string): ParsedPattern {
  const parser = new Parser(text);
  return { node: parser.whole(), groupCount: parser.groupCount, groupNames: parser.groupNames };
}

/** The nesting limit, far above that of any realistic pattern. */
const maxDepth = 200;

const lineEnds: ReadonlySet<number> = new Set([0x0a, 0x0d, 0x85, 0x2028, 0x2029]);
const [lineFeed, carriageReturn] = [0x0a, 0x0d];
const isAtEnd: Anchor = (text, at) => at === text.length;
/** CRLF is a single line terminator. */
const isInLineEnd: Anchor = (text, at) => text[at - 1] === carriageReturn && text[at] === lineFeed;
const isLineEnd: Anchor = (text, at) => lineEnds.has(text[at]!) && !isInLineEnd(text, at);
const isLastLineEnd: Anchor = (text, at) =>
  isLineEnd(text, at) && at + (isInLineEnd(text, at + 1) ? 2 : 1) === text.length;
const isAtEndOrFinalNewline: Anchor = (text, at) => isAtEnd(text, at) || isLastLineEnd(text, at);
/** In Java, no line starts at the end of the text. */
const isLineStart: Anchor = (text, at) =>
  at < text.length && (at === 0 || (lineEnds.has(text[at - 1]!) && !isInLineEnd(text, at)));
const isWordBoundary: Anchor = (text, at) => isWord(text[at - 1]) !== isWord(text[at]);

function isWord(code: number | undefined): boolean {
  return code !== undefined && shorthands.w!(code);
}

const edges: Readonly<Record<string, Anchor>> = {
  A: (_text, at) => at === 0,
  B: (text, at) => !isWordBoundary(text, at),
  Z: isAtEndOrFinalNewline,
  b: isWordBoundary,
  z: isAtEnd,
};

class Parser {
  groupCount = 0;
  readonly groupNames = new Map<string, number>();
  private readonly source: Source;
  private depth = 0;

  constructor(text: string) {
    this.source = new Source(text);
  }

  whole(): PatternNode {
    const node = this.alternation();
    if (!this.source.isAtEnd) throw new PatternError('unmatched closing parenthesis');
    return node;
  }

  private alternation(): PatternNode {
    if (++this.depth > maxDepth) throw new PatternError(`groups are nested more than ${maxDepth} deep`);
    const ways = [this.sequence()];
    while (this.source.take('|')) ways.push(this.sequence());
    this.depth--;
    return ways.length === 1 ? ways[0]! : { kind: 'either', ways };
  }

  private sequence(): PatternNode {
    const parts: PatternNode[] = [];
    while (!this.source.isAtEnd && !this.source.sees('|') && !this.source.sees(')')) {
      const part = this.atom();
      if (part !== null) parts.push(this.repeated(part));
    }
    return parts.length === 1 ? parts[0]! : { kind: 'sequence', parts };
  }

  /** Returns null for a group that only sets flags. */
  private atom(): PatternNode | null {
    const { source } = this;
    const { flags } = source;
    if (source.take('(')) return this.group();
    if (source.take('[')) return { kind: 'letter', letters: parseSet(source) };
    if (source.take('.')) return { kind: 'letter', letters: flags.dotAll ? () => true : (code) => !lineEnds.has(code) };
    if (source.take('^')) return { kind: 'edge', edge: flags.multiline ? isLineStart : edges.A! };
    if (source.take('$')) {
      return {
        kind: 'edge',
        edge: flags.multiline ? (text, at) => isAtEnd(text, at) || isLineEnd(text, at) : isAtEndOrFinalNewline,
      };
    }
    const repetition = ['*', '+', '?', '{'].find((sign) => source.sees(sign));
    if (repetition !== undefined) throw new PatternError(`${repetition} has nothing to repeat`);
    return source.take('\\') ? this.escaped() : { kind: 'letter', letters: source.one(source.next()) };
  }

  private escaped(): PatternNode {
    const { source } = this;
    const sign = source.peek();
    if (Object.hasOwn(edges, sign)) {
      source.next();
      if (sign === 'b' && source.sees('{') && source.peek(1) === 'g') throw new PatternError('\\b{g} is not supported');
      return { kind: 'edge', edge: edges[sign]! };
    }
    if (sign === 'R') {
      source.next();
      return lineBreak;
    }
    if (sign === 'k') {
      source.next();
      const name = source.take('<') ? source.until('>') : '';
      const group = this.groupNames.get(name);
      if (group === undefined) throw new PatternError(`\\k refers to an undefined group: ${name}`);
      return this.backreference(group);
    }
    if (sign >= '1' && sign <= '9') return this.backreference(this.groupNumber());
    return { kind: 'letter', letters: source.escaped() };
  }

  /** Consumes further digits as long as they form the number of an existing group. */
  private groupNumber(): number {
    let group = Number(String.fromCodePoint(this.source.next()));
    for (let sign = this.source.peek(); sign >= '0' && sign <= '9'; sign = this.source.peek()) {
      if (group * 10 + Number(sign) > this.groupCount) break;
      group = group * 10 + Number(sign);
      this.source.next();
    }
    return group;
  }

  private backreference(group: number): PatternNode {
    const { fold } = this.source;
    return { kind: 'again', group, isSame: (left, right) => left === right || fold(left) === fold(right) };
  }

  private group(): PatternNode | null {
    const { source } = this;
    const { flags } = source;
    const node = source.take('?') ? this.specialGroup() : this.capturing();
    if (node === null) return null;
    // Flags hold until the end of the group that sets them.
    source.flags = flags;
    return node;
  }

  private capturing(): PatternNode {
    const group = ++this.groupCount;
    return { kind: 'group', group, body: this.body() };
  }

  private body(): PatternNode {
    const body = this.alternation();
    if (!this.source.take(')')) throw new PatternError('unclosed group');
    return body;
  }

  private specialGroup(): PatternNode | null {
    const { source } = this;
    if (source.take(':')) return this.body();
    if (source.take('>')) return { kind: 'atomic', body: this.body() };
    if (source.take('=')) return { kind: 'look', isBehind: false, isNegative: false, body: this.body() };
    if (source.take('!')) return { kind: 'look', isBehind: false, isNegative: true, body: this.body() };
    if (source.take('<')) {
      if (source.take('=')) return { kind: 'look', isBehind: true, isNegative: false, body: this.body() };
      if (source.take('!')) return { kind: 'look', isBehind: true, isNegative: true, body: this.body() };
      const name = source.until('>');
      if (!/^[A-Za-z][A-Za-z0-9]*$/.test(name)) throw new PatternError(`${name} is not a valid group name`);
      if (this.groupNames.has(name)) throw new PatternError(`two groups have the name ${name}`);
      this.groupNames.set(name, this.groupCount + 1);
      return this.capturing();
    }
    source.flags = this.changedFlags();
    if (source.take(')')) return null;
    if (!source.take(':')) throw new PatternError(`unknown group construct (?${source.peek()}`);
    return this.body();
  }

  private changedFlags(): Flags {
    const { source } = this;
    const changed = { ...source.flags };
    for (let isOn = true; !source.sees(')') && !source.sees(':'); ) {
      const sign = source.isAtEnd ? '' : String.fromCodePoint(source.next());
      if (sign === '-' && isOn) isOn = false;
      else if (sign === 'i') changed.ignoresCase = isOn;
      else if (sign === 'u') changed.foldsUnicode = isOn;
      else if (sign === 's') changed.dotAll = isOn;
      else if (sign === 'm') changed.multiline = isOn;
      else if (/^[dxU]$/.test(sign)) throw new PatternError(`the flag ${sign} is not supported`);
      else throw new PatternError(`unknown group construct (?${sign}`);
    }
    return changed;
  }

  private repeated(part: PatternNode): PatternNode {
    const { source } = this;
    const times = this.quantifier();
    if (times === null) return part;
    const [min, max] = times;
    const isLazy = source.take('?');
    const node: PatternNode = { kind: 'repeat', body: part, min, max, isLazy };
    return !isLazy && source.take('+') ? { kind: 'atomic', body: node } : node;
  }

  private quantifier(): readonly [min: number, max: number] | null {
    const { source } = this;
    if (source.take('*')) return [0, Number.POSITIVE_INFINITY];
    if (source.take('+')) return [1, Number.POSITIVE_INFINITY];
    if (source.take('?')) return [0, 1];
    if (!source.take('{')) return null;
    const text = source.until('}');
    const [, min, comma, max] = /^([0-9]{1,9})(?:(,)([0-9]{1,9})?)?$/.exec(text) ?? [];
    if (min === undefined) throw new PatternError(`{${text}} is not a valid quantifier`);
    const maximum = comma === undefined ? min : (max ?? Number.POSITIVE_INFINITY);
    if (Number(maximum) < Number(min)) throw new PatternError(`the range {${text}} is reversed`);
    return [Number(min), Number(maximum)];
  }
}

const singleCharacter =
  (code: number): CharacterClass =>
  (other) =>
    other === code;
/** `\R` matches any line break. */
const lineBreak: PatternNode = {
  kind: 'either',
  ways: [
    {
      kind: 'sequence',
      parts: [
        { kind: 'letter', letters: singleCharacter(carriageReturn) },
        { kind: 'letter', letters: singleCharacter(lineFeed) },
      ],
    },
    { kind: 'letter', letters: shorthands.v! },
  ],
};
