import { Worker } from 'node:worker_threads';
import { assert } from '../base/assert.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { ConfigError } from '../metadata/config/types.ts';
import type { RemoteReport, RemoteTask } from '../threads/remote-task.ts';
import type { NodeOptions } from './node-options.ts';
import { registeredEndpoint } from './node-settings.ts';

const restartMs = 1000;
const closeMs = 2000;

export interface ClientThreadKind {
  readonly name: string;
  /** For log lines. */
  readonly purpose: string;
  readonly entry: URL | undefined;
  /** The listener through which it connects to this broker. */
  readonly listener: string;
}

/**
 * Runs a thread that is a Kafka client of its own broker, and restarts it if it dies. Producers and shards are
 * unaffected.
 */
export class ClientThread {
  private readonly options: NodeOptions;
  private readonly kind: ClientThreadKind;
  private readonly task: RemoteTask;
  private readonly started: (() => void) | undefined;
  private worker: Worker | undefined;
  private retry: NodeJS.Timeout | undefined;
  private isClosing = false;

  /** `started` is called for each new thread, before anything else can be sent to it. */
  constructor(
    options: NodeOptions,
    kind: ClientThreadKind,
    shards: number,
    paths: readonly string[],
    started?: () => void,
  ) {
    const { config, properties, logLevels } = options;
    this.options = options;
    this.kind = kind;
    this.started = started;
    this.task = {
      listener: kind.listener,
      address: ownAddress(config, kind.listener),
      properties,
      shards,
      logLevels: logLevels.buffer,
      directories: paths.map((path) => ({ path })),
    };
  }

  /** The message is lost if no thread runs. */
  send(message: object): void {
    this.worker?.postMessage(message);
  }

  /** Rejects if the thread's settings are invalid, but not if its peers are unreachable. */
  start(): Promise<void> {
    const { logger } = this.options;
    const { name, purpose, entry } = this.kind;
    assert(entry !== undefined, 'a node lacks the module of a thread that it needs');
    const worker = new Worker(entry, { name, workerData: this.task });
    this.worker = worker;
    this.started?.();
    return new Promise((resolve, reject) => {
      worker.on('message', (report: RemoteReport) => {
        worker.unref();
        if (report.kind === 'ready') resolve();
        else reject(new ConfigError(report.message));
      });
      worker.on('error', (error) => {
        logger.error({ err: error }, `the thread for ${purpose} died`);
        reject(error);
      });
      worker.on('exit', () => this.exited());
    });
  }

  async close(): Promise<void> {
    this.isClosing = true;
    clearTimeout(this.retry);
    const { worker } = this;
    if (worker === undefined) return;
    const exited = new Promise((resolve) => worker.once('exit', resolve));
    worker.ref();
    worker.postMessage({ kind: 'close' });
    const late = setTimeout(() => void worker.terminate(), closeMs);
    await exited;
    clearTimeout(late);
  }

  private exited(): void {
    this.worker = undefined;
    if (this.isClosing) return;
    const failed = (error: unknown): void =>
      this.options.logger.error({ err: error }, `${this.kind.purpose} did not start`);
    this.retry = setTimeout(() => this.start().catch(failed), restartMs).unref();
  }
}

/** The listener that the tiered storage thread connects to. Throws ConfigError. */
export function tierListener(config: BrokerConfig): string {
  const key = 'remote.log.metadata.manager.listener.name';
  const listener = config.values.textOrNull(key)?.toUpperCase() ?? config.interBrokerListenerName;
  if (config.advertisedBrokerListeners.some((each) => each.listener === listener)) return listener;
  throw new ConfigError(`${key}=${listener}: this broker has no such listener`);
}

function ownAddress(config: BrokerConfig, listener: string): string {
  const own = config.advertisedBrokerListeners.find((each) => each.listener === listener);
  assert(own !== undefined, 'a thread connects to a listener that is not advertised');
  const { host, port } = registeredEndpoint(own);
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
