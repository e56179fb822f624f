import type { Readable } from 'node:stream';
import { CommandError } from '#features/common/command-error.ts';
import { LineSplitter } from './line-splitter.ts';

/** The UTF-8 byte order mark that some editors write, as latin1. */
const byteOrderMark = '\u00ef\u00bb\u00bf';

/** Yields the lines of a text file as latin1 strings (see LineSplitter). Throws CommandError. */
export async function* inputLines(input: Readable): AsyncGenerator<string, void, void> {
  const splitter = new LineSplitter();
  let isFirst = true;
  const clean = (line: string): string => {
    const text = isFirst && line.startsWith(byteOrderMark) ? line.slice(byteOrderMark.length) : line;
    isFirst = false;
    return text;
  };
  for await (const chunk of chunksOf(input)) {
    for (const line of splitter.push(chunk)) yield clean(line);
  }
  for (const line of splitter.end()) yield clean(line);
}

async function* chunksOf(input: Readable): AsyncGenerator<Buffer, void, void> {
  try {
    for await (const chunk of input) yield chunk as Buffer;
  } catch (error) {
    throw new CommandError(`the input cannot be read: ${(error as Error).message}`);
  }
}
