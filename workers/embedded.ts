/**
 * An embedded node for tests. Its coordinator and shards share one thread, which more than halves the startup time. The
 * parent program (embed/) spawns this process, which exits with it.
 */
import { rmSync } from 'node:fs';
import type { EmbeddedCommand, EmbeddedReport } from '#engine/base/embedded.ts';
import { withAddresses } from '#engine/coordinator/addresses.ts';
import { exitStatus } from '#engine/coordinator/exit.ts';
import { Node } from '#engine/coordinator/node.ts';
import { configOf } from '#engine/coordinator/settings.ts';
import type { ShardRunner } from '#engine/coordinator/shard-pool.ts';
import { createLogger, levelsFrom } from '#engine/io/logger.ts';
import type { BindError } from '#engine/io/net/bind-error.ts';
import { supportsReusePort } from '#engine/io/net/bind-probe.ts';
import { type HeldPort, holdPort } from '#engine/io/net/held-port.ts';
import { brokerConfigWarnings } from '#engine/metadata/config/broker-config.ts';
import type { ShardTask } from '#engine/shard/shard-task.ts';
import { NodeFaults } from '#features/embed/faults/node/node-faults.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { controlCodec } from './control-codec.ts';
import { runShardWith } from './shard.ts';
import { threadModuleUrl } from './thread-module-url.ts';

type StartCommand = Extract<EmbeddedCommand, { kind: 'start' }>;

/** Removal is retried, because files may still be being written. */
const removalTries = 20;

/** A fatal shard error is thrown from the event loop, which ends the process. */
function onThisThread(faults: NodeFaults): ShardRunner {
  const parts = {
    connect: faults.network.connect,
    environment: faults.adapt.bind(faults),
    started: faults.started.bind(faults),
  };
  return {
    threads: [],
    run: (task: ShardTask) => runShardWith(task, parts),
    on: () => {},
    destroy: () => Promise.resolve(),
  };
}

let node: Node | undefined;
let faults: NodeFaults | undefined;
let home: string | null = null;
let controllerPort: HeldPort | undefined;

process.on('message', (order: EmbeddedCommand) => {
  if (order.kind === 'stop') stop();
  else if (order.kind === 'refreshFaults') void refreshFaults();
  else (order.kind === 'hold' ? holdControllerPort() : start(order)).catch(failStartup);
});
process.on('disconnect', () => {
  faults?.directory.remove();
  if (home === null) stop();
  else {
    rmSync(home, { recursive: true, force: true, maxRetries: removalTries, retryDelay: 5 });
    // A clean exit lets Node save its compile cache; being killed does not.
    process.exit(exitStatus.ok);
  }
});

async function refreshFaults(): Promise<void> {
  if ((await faults?.refresh()) === false) {
    process.stderr.write('millrace: the clock was advanced, but some work that came due is still pending\n');
  }
  report({ kind: 'faultsRefreshed' });
}

async function holdControllerPort(): Promise<void> {
  controllerPort = await holdPort('127.0.0.1', await supportsReusePort());
  report({ kind: 'held', port: controllerPort.port });
}

async function start(order: StartCommand): Promise<void> {
  home = order.home;
  const { logLevel, newClusterId } = order;
  const properties = new Map(Object.entries(order.properties));
  const { config, ports } = await withAddresses(configOf(properties));
  const [controllers] = config.controllerListeners;
  if (controllerPort !== undefined && controllers !== undefined) ports.hold(controllers.listener, controllerPort);
  const logLevels = levelsFrom(logLevel);
  const logger = createLogger({ thread: `node-${config.nodeId}`, level: logLevels.buffer });
  for (const warning of brokerConfigWarnings(config)) logger.warn({}, warning);
  faults = new NodeFaults(order.faults, config.nodeId, (port) => node?.nodeAt(port));
  node = new Node({
    properties,
    config,
    ports,
    newClusterId: newClusterId ?? undefined,
    logger,
    logLevels,
    threads: onThisThread(faults),
    network: faults.network,
    shardEntry: threadModuleUrl('./shard.ts', import.meta.url),
    metricsEntry: threadModuleUrl('./metrics.ts', import.meta.url),
    gatewayEntry: threadModuleUrl('./gateway.ts', import.meta.url),
    remoteEntry: threadModuleUrl('./remote.ts', import.meta.url),
    mirrorEntry: threadModuleUrl('./mirror.ts', import.meta.url),
    checksum,
    compression,
    codec: controlCodec(),
    fatal: (reason, error, status = exitStatus.fatal) => {
      logger.error({ err: error }, `${reason}; stopping the node`);
      process.exit(status);
    },
  });
  await node.start();
  const { host, port } = config.advertisedBrokerListeners[0]!;
  report({ kind: 'serving', host, port, clusterId: node.facts.clusterId });
}

function stop(): void {
  if (node === undefined) process.exit(exitStatus.ok);
  node.stop().then(
    () => process.exit(exitStatus.ok),
    (error: unknown) => {
      process.stderr.write(`millrace: the shutdown was not clean: ${String(error)}\n`);
      process.exit(exitStatus.fatal);
    },
  );
}

function failStartup(error: unknown): void {
  const reason = error instanceof Error ? error.message : String(error);
  // An error from a shard arrives as a copy, so `instanceof` would not match.
  const isPortTaken = (error as Partial<BindError>).reason === 'address-in-use';
  report({ kind: 'refused', reason, isPortTaken }, () => process.exit(exitStatus.refused));
}

/** If the parent has exited, `disconnect` ends this process. */
function report(message: EmbeddedReport, sent = (): void => {}): void {
  process.send!(message, undefined, {}, sent);
}
