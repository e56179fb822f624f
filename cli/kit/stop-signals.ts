import { constants } from 'node:os';

const signals = ['SIGINT', 'SIGTERM'] as const;
/** As shells and Java have it: 130 for Ctrl-C. */
const statusBase = 128;

/** Lets a command end in order when it is told to stop; a second signal ends the process at once. */
export class CommandSignals implements Disposable {
  /** Exit status for the signal that came, or 0. */
  status = 0;
  private readonly abort = new AbortController();
  private readonly stop = (name: (typeof signals)[number]): void => {
    this.status = statusBase + constants.signals[name];
    this[Symbol.dispose]();
    this.abort.abort();
  };

  constructor() {
    for (const name of signals) process.once(name, this.stop);
  }

  get signal(): AbortSignal {
    return this.abort.signal;
  }

  [Symbol.dispose](): void {
    for (const name of signals) process.off(name, this.stop);
  }
}

/**
 * Aborts when the terminal or the reader of the output is gone, as after a closed ssh session. SIGHUP may come twice,
 * from the kernel and from the shell, so a second one does not end the process.
 */
export class HangUpSignal implements Disposable {
  private readonly abort = new AbortController();
  private readonly stop = (): void => this.abort.abort();

  constructor() {
    process.on('SIGHUP', this.stop);
    for (const stream of [process.stdout, process.stderr]) stream.on('error', this.stop);
  }

  get signal(): AbortSignal {
    return this.abort.signal;
  }

  [Symbol.dispose](): void {
    process.off('SIGHUP', this.stop);
    for (const stream of [process.stdout, process.stderr]) stream.off('error', this.stop);
  }
}
