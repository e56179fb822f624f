import { existsSync } from 'node:fs';
import type { Checksum, Compression } from '../base/codec.ts';
import { hostAndPort, isLoopback } from '../base/host-address.ts';
import type { Logger } from '../base/logger.ts';
import { buildCommit } from '../io/build-commit.ts';
import { collectWhenIdle } from '../io/collect-when-idle.ts';
import { javaOptions } from '../io/java-options.ts';
import { createLogger, type LogLevel, levelsFrom, logFormats, logLevels, namedLogFormat } from '../io/logger.ts';
import { keepRotating } from '../io/server-log.ts';
import { type BrokerConfig, brokerConfigWarnings } from '../metadata/config/broker-config.ts';
import { unnamedDirectoryProblem } from '../metadata/config/default-log-directory.ts';
import { javaOptionWarnings } from '../metadata/config/java-network.ts';
import { trustStoreOfJavaOptions } from '../metadata/config/java-options.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';
import { protocolWarnings } from '../security/protocols.ts';
import type { ControlCodec } from '../threads/mesh.ts';
import { withAddresses } from './addresses.ts';
import type { choosePorts } from './chosen-ports.ts';
import { exitStatus, exitWithError } from './exit.ts';
import { threadDumper } from './log-threads.ts';
import { Node } from './node.ts';
import { notifySystemdReady } from './notify-systemd.ts';
import { logMemoryForShards } from './planned-shards.ts';
import type { Settings } from './settings.ts';
import type { ShardRunner } from './shard-pool.ts';
import { printStart } from './start-line.ts';
import type { StopSignals } from './stop-signals.ts';
import { unauthenticatedListeners, warnAboutAccess } from './supported.ts';
import { millraceVersion } from './version.ts';

export interface MainOptions {
  readonly settings: Settings;
  readonly signals: StopSignals;
  /** The shard threads, which are already starting. Undefined on a controller-only node. */
  readonly threads: ShardRunner | undefined;
  readonly shardEntry: URL;
  readonly metricsEntry: URL;
  readonly gatewayEntry?: URL;
  readonly remoteEntry?: URL;
  readonly mirrorEntry?: URL;
  readonly checksum: Checksum;
  readonly compression: Compression;
  /** One message for each native module that failed to load and fell back to JavaScript. */
  readonly missingNatives: readonly string[];
  /** See native-bindings/portable.ts. */
  readonly isPortable: boolean;
  /** Loaded late: msgpackr uses libuv's pool when it is loaded, and the pool takes its size at its first use. */
  readonly loadCodec: () => Promise<ControlCodec>;
}

/** Runs a node until it is told to stop. */
export async function main(options: MainOptions): Promise<void> {
  const startedAt = performance.timeOrigin;
  const levels = levelsFrom(givenLogLevel());
  checkLogFormat();
  const logger = createLogger({ thread: 'coordinator', level: levels.buffer });
  if (process.env.MILLRACE_LOG_FILE) keepRotating(process.env.MILLRACE_LOG_FILE, logger);
  const { properties, file } = options.settings;
  const { config, ports } = await addressesOf(options.settings.config);
  for (const warning of [...brokerConfigWarnings(config), ...protocolWarnings(config)]) logger.warn({}, warning);
  const unnamed = unnamedDirectoryProblem(config);
  if (unnamed !== null) logger.warn({}, unnamed);
  warnAboutJavaOptions(logger);
  warnAboutThreadLimit(logger);
  if (options.isPortable) logger.info({}, 'portable mode: no native code, and one thread accepts all connections');
  for (const missing of options.missingNatives)
    logger.warn({}, `using a JavaScript fallback for a native package: ${missing}`);
  for (const endpoint of unauthenticatedListeners(config)) warnAboutAccess(config, endpoint, logger);
  const metrics = config.metricsListener;
  if (metrics !== null && !isLoopback(metrics.host) && config.values.text('millrace.metrics.token.file') === '') {
    logger.warn(
      { host: metrics.host },
      'any client that reaches the metrics listener may read the metrics, including names of topics: set millrace.metrics.token.file',
    );
  }
  const { threads, shardEntry, metricsEntry, gatewayEntry, remoteEntry, mirrorEntry } = options;
  const { checksum, compression, loadCodec } = options;
  const codec = await loadCodec();
  const node = new Node({
    properties,
    config,
    ports,
    file,
    logger,
    logLevels: levels,
    threads,
    shardEntry,
    metricsEntry,
    ...(gatewayEntry && { gatewayEntry }),
    ...(remoteEntry && { remoteEntry }),
    ...(mirrorEntry && { mirrorEntry }),
    checksum,
    compression,
    codec,
    fatal: (reason, error, status = exitStatus.fatal) => {
      logger.error({ err: error }, `${reason}; exiting`);
      process.exit(status);
    },
  });
  options.signals.dumpThreads = threadDumper(logger, () => node.activities());
  try {
    await node.start();
  } catch (error) {
    exitWithError(exitStatus.refused, error);
  }
  // Install the signal handlers before logging readiness, because a script that waits for that line may stop the node
  // at once.
  options.signals.handOver(stopOnce(node, config, logger));
  logStart(node, config, nativesOf(options), logger);
  const startMs = Math.round(performance.timeOrigin + performance.now() - startedAt);
  // A script that waits for the readiness line may also use the HTTP ports at once.
  await node.httpSettled();
  const served = config.isBroker ? config.brokerListeners : config.controllerListeners;
  logApacheStart(config, logger);
  logger.info({ nodeId: config.nodeId, startMs }, `serving on ${formatListeners(served)}`);
  if (options.settings.isJson) await printStart(node, config, logger);
  else printReady(logger, process.env.MILLRACE_READY_MESSAGE);
  notifySystemdReady(`serving on ${formatListeners(served)}`, logger);
  collectWhenIdle();
}

/** Start scripts wait for these words. The image prints them itself, once its initial topics exist. */
function logApacheStart({ nodeId }: BrokerConfig, logger: Logger): void {
  if (process.env.MILLRACE_READY_MESSAGE !== undefined) return;
  logger.info({}, `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`);
}

const ignoredVariables = {
  KAFKA_LOG4J_OPTS: 'set MILLRACE_LOG_LEVEL, MILLRACE_LOG_FORMAT and LOG_DIR instead',
  JMX_PORT: 'there is no JMX, so scrape millrace.metrics.listener instead',
};

function warnAboutJavaOptions(logger: Logger): void {
  for (const [name, advice] of Object.entries(ignoredVariables))
    if (process.env[name]) logger.warn({}, `${name} has no effect: ${advice}`);
  for (const warning of javaOptionWarnings(javaOptions())) logger.warn({}, warning);
  const store = trustStoreOfJavaOptions(javaOptions());
  if (store !== null && !existsSync(store.location)) {
    logger.warn({}, `javax.net.ssl.trustStore is ignored: ${store.location} does not exist`);
  }
}

/** The pool was sized before there was a log, and the process may have been replaced since. */
function warnAboutThreadLimit(logger: Logger): void {
  const { MILLRACE_WANTED_THREADS: wanted, UV_THREADPOOL_SIZE: threads } = process.env;
  if (!wanted) return;
  logger.warn(
    { threads: Number(threads), wanted: Number(wanted) },
    'pids.max or ulimit -u limits the threads for disk operations, so a hung disk may delay the others',
  );
}

function givenLogLevel(): LogLevel {
  try {
    return logLevelOf(process.env.MILLRACE_LOG_LEVEL);
  } catch (error) {
    return exitWithError(exitStatus.usage, error);
  }
}

function checkLogFormat(): void {
  const text = process.env.MILLRACE_LOG_FORMAT ?? '';
  if (text === '' || namedLogFormat() !== undefined) return;
  const message = `MILLRACE_LOG_FORMAT is ${text}, which is not a log format: use one of ${logFormats.join(', ')}`;
  exitWithError(exitStatus.usage, new Error(message));
}

async function addressesOf(given: BrokerConfig): ReturnType<typeof choosePorts> {
  try {
    return await withAddresses(given);
  } catch (error) {
    return exitWithError(exitStatus.refused, error);
  }
}

/** Prints the readiness message for other programs, regardless of the log level and format. */
function printReady(logger: Logger, message = ''): void {
  if (message === '') return;
  process.stdout.once('error', (error) => logger.warn({ reason: error.message }, 'cannot print the readiness message'));
  process.stdout.write(`${message}\n`);
}

function nativesOf({ isPortable, missingNatives }: MainOptions): string {
  if (isPortable) return 'none';
  return missingNatives.length === 0 ? 'all' : `all but ${missingNatives.length}`;
}

/** Logs the startup summary: what is running, its cluster and its data directories. */
function logStart(node: Node, config: BrokerConfig, natives: string, logger: Logger): void {
  const { clusterId, shards, directories } = node.facts;
  const version = millraceVersion();
  const controllers = formatListeners(config.controllerListeners);
  logger.info(
    {
      version,
      commit: buildCommit(),
      nodeId: config.nodeId,
      clusterId,
      shards,
      natives,
      controllers,
      runtime: `Node ${process.versions.node}`,
    },
    `Millrace ${version}, node ${config.nodeId} of cluster ${clusterId}`,
  );
  if (config.isBroker) logMemoryForShards(config, logger);
  for (const { path, disk, isClean, logsWord } of directories) {
    const logs = Atomics.load(new Int32Array(logsWord), 0);
    const state = disk.isOnline() ? 'online' : 'offline';
    const lastStop = isClean ? 'clean' : logs === 0 ? 'none' : 'not clean: logs are recovered in the background';
    logger.info({ path, state, logs, lastStop }, 'log directory');
  }
}

function formatListeners(endpoints: readonly ConfiguredEndpoint[]): string {
  return endpoints.map(({ listener, host, port }) => `${listener}://${hostAndPort(host, port)}`).join(', ');
}

/** Stops the node at the first signal. If it waits until that is safe, the second signal ends the wait. */
function stopOnce(node: Node, { values }: BrokerConfig, logger: Logger): (signal: NodeJS.Signals) => void {
  let isAsked = false;
  return (signal) => {
    if (isAsked) return node.skipWait(`${signal} was the second signal`);
    isAsked = true;
    if (values.number('millrace.safe.shutdown.timeout.ms') === 0) return shutDown(node, signal, logger);
    logger.info({ signal }, 'checking that it is safe to stop; a second signal stops the node at once');
    node.untilSafeToStop().then(() => shutDown(node, signal, logger));
  };
}

function shutDown(node: Node, signal: NodeJS.Signals, logger: Logger): void {
  const begunAtMs = performance.now();
  logger.info({ signal }, 'shutting down');
  node.stop().then(
    () => {
      const stopMs = Math.round(performance.now() - begunAtMs);
      const upSeconds = Math.round(performance.now() / 1000);
      // Stop scripts wait for these words of Apache Kafka.
      logger.info({}, 'shut down completed');
      logger.info({ stopMs, upSeconds, counters: node.counters() }, 'stopped');
      process.exit(exitStatus.ok);
    },
    (error: unknown) => {
      logger.error({ err: error }, 'the shutdown was not clean');
      process.exit(exitStatus.fatal);
    },
  );
}

/** Throws if there is no such level. Kafka's most detailed level, trace, is debug here. */
function logLevelOf(text = 'info'): LogLevel {
  const name = text.toLowerCase();
  if (name === '') return 'info';
  if (name === 'trace') return 'debug';
  const level = logLevels.find((each) => each === name);
  if (level !== undefined) return level;
  throw new Error(`MILLRACE_LOG_LEVEL is ${text}, which is not a log level: use one of ${logLevels.join(', ')}`);
}
