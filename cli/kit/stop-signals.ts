import { constants } from 'node:os';

const signals = ['SIGINT', 'SIGTERM'] as const;
/** As in shells and Java, the exit status is 128 plus the signal number: 130 for Ctrl-C. */
const statusBase = 128;

/**
 * A terminal sends Ctrl-C to both npm and its command, and npm forwards it, so the command gets it twice. Under a
 * package manager, a signal within this time of the first one therefore does not count as a second Ctrl-C.
 */
export function forwardedSignalMs(): number {
  return process.env.npm_execpath === undefined ? 0 : 2000;
}

/** Shuts a command down gracefully on the first signal. A second signal terminates the process. */
export class CommandSignals implements Disposable {
  /** The exit status for the received signal, or 0. */
  status = 0;
  private readonly abort = new AbortController();
  private readonly stop = (name: (typeof signals)[number]): void => {
    this.status = statusBase + constants.signals[name];
    ignoreForwarded(name);
    this[Symbol.dispose]();
    this.abort.abort();
  };

  constructor(handled: readonly (typeof signals)[number][] = signals) {
    for (const name of handled) process.on(name, this.stop);
  }

  get signal(): AbortSignal {
    return this.abort.signal;
  }

  [Symbol.dispose](): void {
    for (const name of signals) process.off(name, this.stop);
  }
}

function ignoreForwarded(name: NodeJS.Signals): void {
  const ignoredMs = forwardedSignalMs();
  if (ignoredMs === 0) return;
  const ignore = (): void => {};
  process.on(name, ignore);
  setTimeout(() => process.off(name, ignore), ignoredMs).unref();
}

/**
 * Aborts when the terminal or output pipe closes, as when an SSH session ends. Both the kernel and the shell may send
 * SIGHUP, so a second one does not terminate the process.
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
