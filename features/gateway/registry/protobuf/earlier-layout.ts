/** Matches the comments, strings, words, whitespace and symbols of a .proto file. */
const part = /\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[\w.+-]+|\s+|[^\s]/g;

/** Tokens that take no space before or after them, respectively. */
const joinsBefore = new Set([';', ',', ')', ']', '>', '<']);
const joinsAfter = new Set(['(', '[', '<']);

/** The layout in which earlier versions of Millrace stored .proto texts, without comments and blank lines. */
export function earlierLayout(text: string): string {
  const lines: string[] = [];
  let line = '';
  let depth = 0;
  let last = '';
  /** No symbol ends a statement inside brackets. */
  let brackets = 0;
  const end = (): void => {
    if (line !== '') lines.push('  '.repeat(depth) + line);
    line = '';
  };
  for (const [each] of text.matchAll(part)) {
    if (/^\s/.test(each) || each.startsWith('//') || each.startsWith('/*')) continue;
    if (each === '[') brackets++;
    if (each === ']') brackets--;
    if (each === '}' && brackets === 0) {
      end();
      depth = Math.max(0, depth - 1);
    }
    line += line === '' || joinsBefore.has(each) || joinsAfter.has(last) ? each : ` ${each}`;
    last = each;
    if (brackets > 0) continue;
    if (each === ';' || each === '}' || each === '{') end();
    if (each === '{') depth++;
  }
  end();
  return `${lines.join('\n')}\n`;
}
