import type { Logger } from '../base/logger.ts';
import { type ConfiguredHttpListener, httpAddress } from '../metadata/config/http-listeners.ts';
import type { HttpReport } from '../threads/http-report.ts';
import { ThreadSupervisor } from './thread-supervisor.ts';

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
const usualCloseMs = 10_000;

/** A thread that serves HTTP: the listeners that it opens, and what is logged about them. */
export class HttpThread {
  private readonly options: HttpThreadOptions;
  private readonly supervisor: ThreadSupervisor<HttpReport>;
  /** The port of its first listener; undefined before it listens. */
  port: number | undefined;
  private readonly firstStart = Promise.withResolvers<void>();
  private listeners: readonly ConfiguredHttpListener[];

  constructor(options: HttpThreadOptions) {
    this.options = options;
    this.listeners = options.listeners;
    const { name, entry, logger, task, heapMb, closeMs = usualCloseMs } = options;
    this.supervisor = new ThreadSupervisor({
      name,
      subject: `the ${name} thread`,
      entry,
      logger,
      task: () => task(this.listeners),
      resourceLimits: { maxOldGenerationSizeMb: heapMb, maxYoungGenerationSizeMb: youngHeapMb },
      closeMs,
      onReport: (report) => this.onReport(report),
      onExit: (code) => this.onExit(code),
    });
  }

  /** Resolves when the first thread listens, cannot listen, or has died; at once if there are no listeners. */
  get settled(): Promise<void> {
    return this.firstStart.promise;
  }

  start(): void {
    if (this.listeners.length > 0) this.supervisor.start();
    else this.startWhenNeeded();
  }

  send(command: object): void {
    this.supervisor.send(command);
  }

  close(): Promise<void> {
    return this.supervisor.close();
  }

  private startWhenNeeded(): void {
    this.listeners = [];
    this.firstStart.resolve();
    this.options.whenNeeded?.().then(() => this.supervisor.start());
  }

  private onReport(report: HttpReport): void {
    const { listeners } = this;
    const { name, logger, served, notServed, key } = this.options;
    if (report.kind === 'listening' || report.kind === 'refused') this.firstStart.resolve();
    if (report.kind === 'listening') {
      this.port = report.ports[0];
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

  private onExit(code: number): boolean {
    this.firstStart.resolve();
    // A thread exits cleanly if it cannot open its listeners, and a restart would not help.
    if (code === 0 && !this.supervisor.isClosing) this.startWhenNeeded();
    return code !== 0;
  }
}
