/**
 * Parses and serializes JSON without changing the digits of its numbers. The gateway's implementation relies on
 * functions that some browsers lack.
 */

/** A number that would not survive a round trip through JavaScript: 9007199254740993, 1.0 or 1e400. */
class RawNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/** A unique prefix for the placeholder strings that replace such numbers during parsing and serialization. */
const mark = `number ${String(Math.random()).slice(2)} `;
const marked = new RegExp(`"${mark}([^"]+)"`, 'g');

/** Throws SyntaxError. */
export function readJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  const parts: string[] = [];
  let copied = 0;
  const word = /"|-?\d[\d.eE+-]*/g;
  for (let found = word.exec(text); found !== null; found = word.exec(text)) {
    const [number] = found;
    if (number === '"') word.lastIndex = endOfString(text, found.index) + 1;
    else if (String(Number(number)) !== number) {
      parts.push(text.slice(copied, found.index), `"${mark}${number}"`);
      copied = word.lastIndex;
    }
  }
  if (copied === 0) return value;
  return JSON.parse(`${parts.join('')}${text.slice(copied)}`, (_, each) =>
    typeof each === 'string' && each.startsWith(mark) ? new RawNumber(each.slice(mark.length)) : each,
  );
}

/** `indent` is the number of spaces for each level; without it, everything is on one line. */
export function writeJson(value: unknown, indent?: number): string {
  const text = JSON.stringify(value, (_, each) => (each instanceof RawNumber ? `${mark}${each}` : each), indent);
  return text.replaceAll(marked, '$1');
}

/** The index of the closing quote of the string that begins at `start`. */
function endOfString(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); ; end = json.indexOf('"', end + 1)) {
    let before = end;
    while (json[before - 1] === '\\') before--;
    if ((end - before) % 2 === 0) return end;
  }
}
