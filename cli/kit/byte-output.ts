import type { Writable } from 'node:stream';

/** Standard output for commands that must clean up after the pipe closes, as in `kafka-console-consumer.sh | head`. */
export class ByteOutput implements Disposable {
  /** Set once the pipe is closed. */
  isClosed = false;
  private readonly stream: Writable;
  private readonly onError = (error: NodeJS.ErrnoException): void => {
    if (error.code !== 'EPIPE') throw error;
    this.isClosed = true;
  };

  constructor(stream: Writable) {
    this.stream = stream;
    // This listener keeps run-command.ts from exiting the process.
    stream.on('error', this.onError);
  }

  /** Resolves when the bytes are written or the pipe is closed. */
  async write(parts: readonly Uint8Array[]): Promise<void> {
    if (parts.length === 0 || this.isClosed) return;
    await new Promise<void>((resolve) => {
      this.stream.write(Buffer.concat(parts), () => resolve());
    });
    // The error event comes after the callback.
    await new Promise<void>((resolve) => process.nextTick(resolve));
  }

  [Symbol.dispose](): void {
    if (!this.isClosed) this.stream.off('error', this.onError);
  }
}
