import type { ReadStream, WriteStream } from 'node:tty';
import { styleText } from 'node:util';
import type { ScreenLine } from './screen.ts';

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const enter = '\x1b[?1049h\x1b[?25l\x1b[?7l';
const leave = '\x1b[?7h\x1b[?25h\x1b[?1049l';
const [home, clearLine, clearRest] = ['\x1b[H', '\x1b[2K', '\x1b[J'];
/** In raw mode, Ctrl-C and Ctrl-D arrive as characters. */
const quitKeys = ['q', 'Q', '\x03', '\x04'];

/** Takes over the terminal, and restores it on disposal. */
export class LiveScreen implements Disposable {
  private readonly output: WriteStream;
  private readonly input: ReadStream | null;
  private readonly onKeys: (keys: Buffer) => void;
  private linesFor: (height: number) => readonly ScreenLine[] = () => [];

  constructor(output: WriteStream, input: ReadStream | null, quit: () => void) {
    this.output = output;
    this.input = input;
    this.onKeys = (keys) => {
      if (quitKeys.some((key) => keys.includes(key))) quit();
    };
    input?.setRawMode(true).on('data', this.onKeys);
    output.on('resize', this.draw).write(enter);
  }

  /** `linesFor` is called again when the terminal's size changes. */
  show(linesFor: (height: number) => readonly ScreenLine[]): void {
    this.linesFor = linesFor;
    this.draw();
  }

  [Symbol.dispose](): void {
    this.input?.off('data', this.onKeys).setRawMode(false).pause();
    this.output.off('resize', this.draw).write(leave);
  }

  private readonly draw = (): void => {
    // A terminal of unknown size reports 0.
    const [columns, rows] = [this.output.columns || 80, this.output.rows || 24];
    const lines = this.linesFor(rows).slice(0, rows);
    const texts = lines.map(({ text, isHeading }) => {
      const visible = text.slice(0, columns);
      return clearLine + (isHeading ? styleText('inverse', visible.padEnd(columns), { stream: this.output }) : visible);
    });
    this.output.write(`${home}${texts.join('\r\n')}${lines.length < rows ? `\r\n${clearRest}` : ''}`);
  };
}
