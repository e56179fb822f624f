import { type ResourceLimits, Worker } from 'node:worker_threads';
import type { Logger } from '../base/logger.ts';

export interface ThreadSupervisorOptions<Report> {
  readonly name: string;
  /** What log lines call the thread. */
  readonly subject: string;
  readonly entry: URL;
  readonly logger: Logger;
  /** Builds the startup data each time the thread starts. */
  readonly task: () => object;
  /** Beyond these the thread dies. */
  readonly resourceLimits?: ResourceLimits;
  /** The grace period for shutdown, after which the thread is terminated. */
  readonly closeMs: number;
  /** Called for each new thread, before anything else can be sent to it. */
  readonly onStart?: () => void;
  readonly onReport: (report: Report) => void;
  /** `error` is what the thread has thrown, if anything. Return true to restart the thread. */
  readonly onExit: (code: number, error: unknown) => boolean;
}

const restartMs = 1000;

/** Runs a service thread, and restarts it if it dies. Its failures do not affect the rest of the node. */
export class ThreadSupervisor<Report> {
  private readonly options: ThreadSupervisorOptions<Report>;
  private worker: Worker | undefined;
  private restart: NodeJS.Timeout | undefined;
  private isCloseRequested = false;

  constructor(options: ThreadSupervisorOptions<Report>) {
    this.options = options;
  }

  get isClosing(): boolean {
    return this.isCloseRequested;
  }

  /** Does nothing after `close`. */
  start(): void {
    if (this.isClosing) return;
    const { name, subject, entry, logger, task, resourceLimits, onStart, onReport, onExit } = this.options;
    const worker = new Worker(entry, { name, workerData: task(), resourceLimits });
    this.worker = worker;
    let thrown: unknown;
    worker.on('message', (report: Report) => {
      // The thread keeps the process alive only while it starts or closes, because the node then waits for it.
      if (!this.isClosing) worker.unref();
      onReport(report);
    });
    worker.on('error', (error) => {
      thrown = error;
      logger.error({ err: error }, `${subject} died`);
    });
    worker.on('exit', (code) => {
      this.worker = undefined;
      if (onExit(code, thrown) && !this.isClosing) this.restart = setTimeout(() => this.start(), restartMs).unref();
    });
    onStart?.();
  }

  /** The message is lost if no thread runs. */
  send(message: object): void {
    this.worker?.postMessage(message);
  }

  async close(): Promise<void> {
    this.isCloseRequested = true;
    clearTimeout(this.restart);
    const { worker } = this;
    if (worker === undefined) return;
    const exited = new Promise((resolve) => worker.once('exit', resolve));
    worker.ref();
    this.send({ kind: 'close' });
    const late = setTimeout(() => void worker.terminate(), this.options.closeMs);
    await exited;
    clearTimeout(late);
  }
}
