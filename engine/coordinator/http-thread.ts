import { Worker } from 'node:worker_threads';
import type { Logger } from '../base/logger.ts';
import { type ConfiguredHttpListener, httpAddress } from '../metadata/config/http-listeners.ts';
import type { HttpReport } from '../threads/http-report.ts';

export interface HttpThreadOptions {
  readonly name: string;
  readonly listeners: readonly ConfiguredHttpListener[];
  /** The module of the thread. */
  readonly entry: URL;
  readonly logger: Logger;
  /** Builds the task each time the thread starts, for the listeners that it should open. */
  readonly task: (listeners: readonly ConfiguredHttpListener[]) => object;
  /** Resolves when the thread is needed even without listeners. */
  readonly whenNeeded?: () => Promise<void>;
  /** The limit of the thread's heap. Beyond it the thread dies and is started again. */
  readonly heapMb: number;
  /** The grace period for shutdown, after which the thread is terminated. */
  readonly closeMs?: number;
  /** The log line when the thread listens on these addresses. */
  readonly served: (addresses: readonly string[]) => string;
  /** The log line when it cannot listen, and the key that sets other addresses. */
  readonly notServed: string;
  readonly key: string;
}

const youngHeapMb = 4;
const restartMs = 1000;
const usualCloseMs = 10_000;

/** Runs a thread that serves HTTP. Its failures do not affect the rest of the node. */
export class HttpThread {
  private readonly options: HttpThreadOptions;
  private worker: Worker | undefined;
  private retry: NodeJS.Timeout | undefined;
  private isClosing = false;
  /** The port of its first listener; undefined before it listens. */
  port: number | undefined;
  private readonly firstStart = Promise.withResolvers<void>();
  private listeners: readonly ConfiguredHttpListener[];

  constructor(options: HttpThreadOptions) {
    this.options = options;
    this.listeners = options.listeners;
  }

  /** Resolves when the first thread listens, cannot listen, or has died; at once if there are no listeners. */
  get settled(): Promise<void> {
    return this.firstStart.promise;
  }

  start(): void {
    if (this.listeners.length > 0) this.run();
    else this.startWhenNeeded();
  }

  private startWhenNeeded(): void {
    this.listeners = [];
    this.firstStart.resolve();
    this.options.whenNeeded?.().then(() => {
      if (!this.isClosing) this.run();
    });
  }

  private run(): void {
    const { name, entry, logger, task, heapMb } = this.options;
    const worker = new Worker(entry, {
      name,
      workerData: task(this.listeners),
      resourceLimits: { maxOldGenerationSizeMb: heapMb, maxYoungGenerationSizeMb: youngHeapMb },
    });
    this.worker = worker;
    // The thread does not keep the process alive.
    worker.unref();
    worker.on('message', (report: HttpReport) => this.onReport(report));
    worker.on('error', (error) => logger.error({ err: error }, `the ${name} thread died`));
    worker.on('exit', (code) => this.exited(worker, code));
  }

  send(command: object): void {
    this.worker?.postMessage(command);
  }

  async close(): Promise<void> {
    this.isClosing = true;
    clearTimeout(this.retry);
    const { worker } = this;
    const { closeMs = usualCloseMs } = this.options;
    if (worker === undefined) return;
    const exited = new Promise<void>((resolve) => worker.once('exit', () => resolve()));
    // The event loop must continue while `close` waits for the thread's end.
    worker.ref();
    this.send({ kind: 'close' });
    // Terminate the thread if its shutdown hangs.
    const late = setTimeout(() => void worker.terminate(), closeMs);
    await exited;
    clearTimeout(late);
  }

  private onReport(report: HttpReport): void {
    const { listeners } = this;
    const { name, logger, served, notServed, key } = this.options;
    if (report.kind === 'listening') {
      this.port = report.ports[0];
      this.firstStart.resolve();
      logger.info({}, served(listeners.map((each, index) => httpAddress(each, report.ports[index]!))));
    } else if (report.kind === 'warning') {
      logger.warn({ reason: report.reason }, report.message);
    } else if (report.kind === 'failed') {
      logger.error({ reason: report.message }, `a request to the ${name} thread failed`);
    } else if (listeners.every(({ isDefault }) => isDefault)) {
      logger.warn({ reason: report.message }, `${notServed}: set ${key} to another address`);
    } else {
      logger.error({ reason: report.message }, notServed);
    }
  }

  private exited(worker: Worker, code: number): void {
    if (this.worker === worker) this.worker = undefined;
    this.firstStart.resolve();
    if (this.isClosing) return;
    // The thread exited cleanly because it could not open its listeners.
    if (code === 0) {
      this.startWhenNeeded();
      return;
    }
    this.retry = setTimeout(() => this.run(), restartMs);
    this.retry.unref();
  }
}
