import { CommandError } from '#features/common/command-error.ts';

/** Longer lines are rejected, since no broker accepts a record this large. */
const maxLineBytes = 256 * 1024 * 1024;

const lineFeed = 10;
const carriageReturn = 13;

/**
 * Splits byte chunks into lines at `\n`, `\r\n` and `\r`, as Java does. Lines are latin1 strings, one character per
 * byte, so that invalid UTF-8 is preserved.
 */
export class LineSplitter {
  private parts: string[] = [];
  private length = 0;
  private isAfterCr = false;

  /** The lines that end in this chunk. Throws CommandError for a line that is too long. */
  push(chunk: Buffer): string[] {
    const lines: string[] = [];
    let start = this.isAfterCr && chunk[0] === lineFeed ? 1 : 0;
    if (chunk.length > 0) this.isAfterCr = false;
    let nextReturn = chunk.indexOf(carriageReturn, start);
    for (;;) {
      const feed = chunk.indexOf(lineFeed, start);
      if (nextReturn >= 0 && nextReturn < start) nextReturn = chunk.indexOf(carriageReturn, start);
      const isReturn = nextReturn >= 0 && (feed < 0 || nextReturn < feed);
      const end = isReturn ? nextReturn : feed;
      if (end < 0) break;
      this.add(chunk, start, end);
      lines.push(this.take());
      start = end + 1;
      if (!isReturn) continue;
      if (start === chunk.length) this.isAfterCr = true;
      else if (chunk[start] === lineFeed) start++;
    }
    this.add(chunk, start, chunk.length);
    return lines;
  }

  /** Returns the final unterminated line, if any. */
  end(): string[] {
    return this.length > 0 ? [this.take()] : [];
  }

  private add(chunk: Buffer, start: number, end: number): void {
    if (end <= start) return;
    this.parts.push(chunk.toString('latin1', start, end));
    this.length += end - start;
    if (this.length > maxLineBytes) throw new CommandError(`a line has more than ${maxLineBytes} bytes`);
  }

  private take(): string {
    const line = this.parts.length === 1 ? this.parts[0]! : this.parts.join('');
    this.parts = [];
    this.length = 0;
    return line;
  }
}
