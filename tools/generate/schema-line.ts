/** One line of a schema file. */
export interface Line {
  /** In steps of two spaces. */
  readonly indent: number;
  readonly words: string[];
  readonly default: string | undefined;
  /** File and line number, for error messages. */
  readonly where: string;
}

/** Empty for a line that is blank or only a comment. */
export function parseLine(line: string, where: string): Line[] {
  const raw = line.replace(/(^|\s)#.*$/, '');
  if (raw.trim() === '') return [];
  const indent = /^ */.exec(raw)![0].length;
  if (indent % 2 !== 0 || /\t/.test(raw)) throw new Error(`${where}: indent by two spaces`);
  const [before, after] = splitDefault(raw.trim());
  return [{ indent: indent / 2, words: before.split(/\s+/), default: after, where }];
}

function splitDefault(line: string): [string, string | undefined] {
  const at = line.indexOf(' = ');
  return at < 0 ? [line, undefined] : [line.slice(0, at), line.slice(at + 3)];
}

/** Groups lines into those with the least indent, each with the deeper lines that follow it. */
export function blocksOf(lines: readonly Line[], indent: number): [head: Line, body: Line[]][] {
  const blocks: [Line, Line[]][] = [];
  for (const line of lines) {
    if (line.indent === indent) blocks.push([line, []]);
    else if (blocks.length === 0) throw new Error(`${line.where}: unexpected indent`);
    else blocks.at(-1)![1].push(line);
  }
  return blocks;
}
