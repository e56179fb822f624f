import { assert } from '../base/assert.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { ConfigError } from '../metadata/config/types.ts';
import type { RemoteReport, RemoteTask } from '../threads/remote-task.ts';
import type { NodeOptions } from './node-options.ts';
import { registeredEndpoint } from './node-settings.ts';
import { ThreadSupervisor } from './thread-supervisor.ts';

const closeMs = 2000;

export interface ClientThreadKind {
  readonly name: string;
  /** For log lines. */
  readonly purpose: string;
  readonly entry: URL | undefined;
  /** The listener through which it connects to this broker. */
  readonly listener: string;
}

/** A thread that is a Kafka client of its own broker: its task, and the outcome of its start. */
export class ClientThread {
  private readonly supervisor: ThreadSupervisor<RemoteReport>;
  /** Set while a thread starts. The first thread's failure goes to the caller of `start`, and later ones to the log. */
  private failed: ((error: unknown) => void) | undefined;
  private readonly firstStart = Promise.withResolvers<void>();

  /** `onStart` is called for each new thread, before anything else can be sent to it. */
  constructor(
    { config, properties, logLevels, logger }: NodeOptions,
    { name, purpose, entry, listener }: ClientThreadKind,
    shards: number,
    paths: readonly string[],
    onStart: () => void = () => {},
  ) {
    assert(entry !== undefined, 'a node lacks the module of a thread that it needs');
    const task: RemoteTask = {
      listener,
      address: ownAddress(config, listener),
      properties,
      shards,
      logLevels: logLevels.buffer,
      directories: paths.map((path) => ({ path })),
    };
    this.failed = this.firstStart.reject;
    this.supervisor = new ThreadSupervisor({
      name,
      subject: `the thread for ${purpose}`,
      entry,
      logger,
      task: () => task,
      closeMs,
      onStart,
      onReport: (report) => {
        if (report.kind === 'ready') this.firstStart.resolve();
        else this.failed?.(new ConfigError(report.message));
        this.failed = undefined;
      },
      onExit: (_code, error) => {
        if (error !== undefined) this.failed?.(error);
        this.failed = (err) => logger.error({ err }, `${purpose} did not start`);
        return true;
      },
    });
  }

  /** Rejects if the thread's settings are invalid, but not if its peers are unreachable. */
  start(): Promise<void> {
    this.supervisor.start();
    return this.firstStart.promise;
  }

  /** The message is lost if no thread runs. */
  send(message: object): void {
    this.supervisor.send(message);
  }

  close(): Promise<void> {
    return this.supervisor.close();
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
