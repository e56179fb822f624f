/** Tokens and foldable blocks of indented JSON and Protobuf. */

export interface Token {
  readonly kind: 'plain' | 'key' | 'string' | 'number' | 'keyword' | 'comment';
  readonly text: string;
}

/** Longer lines are not highlighted. */
const maxLineLength = 5000;
const kinds = ['key', 'string', 'comment', 'number', 'keyword'] as const;
const keywords =
  'true|false|null|syntax|edition|package|import|option|message|enum|oneof|map|repeated|optional|required|reserved|extend|service|rpc|returns';
const token = new RegExp(
  String.raw`("(?:[^"\\]|\\.)*"(?=:))|("(?:[^"\\]|\\.)*"?)|(//.*)|(-?\b\d[\d.eE+-]*)|\b(${keywords})\b`,
  'g',
);

/** Concatenating the tokens reproduces the line. */
export function tokensOf(line: string): Token[] {
  const tokens: Token[] = [];
  let end = 0;
  for (const found of line.length > maxLineLength ? [] : line.matchAll(token)) {
    if (found.index > end) tokens.push({ kind: 'plain', text: line.slice(end, found.index) });
    tokens.push({ kind: kinds[found.slice(1).findIndex((group) => group !== undefined)]!, text: found[0] });
    end = found.index + found[0].length;
  }
  return end < line.length ? [...tokens, { kind: 'plain', text: line.slice(end) }] : tokens;
}

/** For each line that opens a block, the line that closes it. */
export function blockEnds(lines: readonly string[]): Map<number, number> {
  const ends = new Map<number, number>();
  const open: number[] = [];
  for (const [index, line] of lines.entries()) {
    const text = line.trim();
    if (/^[\]}]/.test(text) && open.length > 0) ends.set(open.pop()!, index);
    if (text.endsWith('{') || text.endsWith('[')) open.push(index);
  }
  return ends;
}
