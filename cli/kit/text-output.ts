import type { Writable } from 'node:stream';

/** The amount of text buffered before a write, which batches lines in bounded memory. */
const fullCharacters = 65_536;

/**
 * Buffers large command output. Append text, and `await` a flush whenever `isFull`:
 *
 *     output.text += `${line}\n`;
 *     if (output.isFull) await output.flush();
 */
export class TextOutput {
  text = '';
  private readonly stream: Writable;

  constructor(stream: Writable) {
    this.stream = stream;
  }

  get isFull(): boolean {
    return this.text.length >= fullCharacters;
  }

  /**
   * Resolves when the text is written. If the pipe is closed, the stream's error event exits the process instead
   * (run-command.ts).
   */
  async flush(): Promise<void> {
    const { text } = this;
    this.text = '';
    if (text === '') return;
    await new Promise<void>((resolve) => {
      this.stream.write(text, (error) => {
        if (!error) resolve();
      });
    });
  }
}
