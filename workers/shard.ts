import './thread-start.ts';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import { threadId } from 'node:worker_threads';
import { ClientLog } from '#engine/base/client-log.ts';
import type { Disk } from '#engine/base/disk.ts';
import { PeerFailures } from '#engine/base/failure-log.ts';
import { limits } from '#engine/base/limits.ts';
import { LogLevels } from '#engine/base/log-levels.ts';
import { loggerOf } from '#engine/base/logger.ts';
import { OperationWatch } from '#engine/base/operation-watch.ts';
import type { ConnectionAdmission } from '#engine/connections/connections.ts';
import type { LeavingConnection } from '#engine/connections/moved-connection.ts';
import { buildCommit } from '#engine/io/build-commit.ts';
import type { ChannelLink } from '#engine/io/channel-link.ts';
import { sharedMs, systemClock } from '#engine/io/clock.ts';
import { collectWhenIdle } from '#engine/io/collect-when-idle.ts';
import { digests } from '#engine/io/digests.ts';
import { DescriptorCache } from '#engine/io/disk/descriptor-cache.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { RealDisk } from '#engine/io/disk/real-disk.ts';
import { SpeedPolicy } from '#engine/io/disk/speed-policy.ts';
import { volumeSpace } from '#engine/io/disk/volume-space.ts';
import { threadWriterWaits } from '#engine/io/disk/writer-waits.ts';
import { jsonLogs } from '#engine/io/json-log.ts';
import { tokenChecker } from '#engine/io/jwt.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { createLogger, eventLogOf } from '#engine/io/logger.ts';
import { connect } from '#engine/io/net/connect.ts';
import { closeOfferedConnection } from '#engine/io/net/hand-over.ts';
import { addressOfHost } from '#engine/io/net/host-lookup.ts';
import { type AcceptOptions, adopt, type ListenOptions, receive, reclaim } from '#engine/io/net/listener.ts';
import { threadSockets, wakeThread } from '#engine/io/net/native-sockets.ts';
import { handshakeFailed, ThreadTls } from '#engine/io/net/thread-tls.ts';
import { tokenFetcher } from '#engine/io/oauth-token.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { turnTimer } from '#engine/io/turn-timer.ts';
import { decodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { clientPushed, lagService, shareActivityService, trafficService } from '#engine/metrics/metrics-services.ts';
import { usesTls } from '#engine/security/protocols.ts';
import { flushService } from '#engine/shard/flush-service.ts';
import { SaturationTimer } from '#engine/shard/loop-meter.ts';
import { trafficReportOf } from '#engine/shard/monitoring/traffic-report.ts';
import { journalService } from '#engine/shard/partitions/shard-journals.ts';
import { Shard } from '#engine/shard/shard.ts';
import type { LoopTimes, ShardEnvironment, WakeUps } from '#engine/shard/shard-start.ts';
import { statsService } from '#engine/shard/shard-stats.ts';
import type { ShardCommand, ShardDirectory, ShardReport, ShardTask } from '#engine/shard/shard-task.ts';
import { Link } from '#engine/threads/link.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { canDuplicateDescriptors } from '#native/descriptors.ts';
import { recordWalk } from '#native/record-walk.ts';
import manifest from '#package.json' with { type: 'json' };
import { BackgroundPool } from './background.ts';
import { controlCodec } from './control-codec.ts';
import { directoryChangedMs } from './directory-changed.ts';
import { mirrorThreadCalls } from './mirror-services.ts';
import { ClientPatterns } from './patterns.ts';
import { ScrubThread } from './scrub-thread.ts';
import { ShardListeners } from './shard-listeners.ts';
import { threadLink } from './thread-links.ts';

const idleCheckMs = 1000;

/** The resident task of a shard. It runs until the coordinator closes it, or a fatal error occurs. */
export default function runShard(task: ShardTask): Promise<void> {
  return runShardWith(task, {});
}

/** What tests may replace in a shard. */
export interface ShardOverrides {
  /** Wraps the real disks. */
  readonly disk?: (disk: Disk) => Disk;
  readonly connect?: typeof connect;
  readonly environment?: (environment: ShardEnvironment) => ShardEnvironment;
  readonly started?: (shard: Shard) => void;
}

export async function runShardWith(task: ShardTask, overrides: ShardOverrides): Promise<void> {
  const isTiering = /^\s*true\s*$/i.test(task.start.properties.get('remote.log.storage.system.enable') ?? '');
  using tiering = isTiering ? (await import('./shard-tiering.ts')).shardTiering(task) : undefined;
  await new Promise<void>((resolve, reject) => new ShardThread(task, overrides, tiering?.tier, resolve, reject));
}

const saturation = new SaturationTimer(() => threadWriterWaits.idleMs);

function loopTimes(): LoopTimes {
  const { active, idle } = performance.eventLoopUtilization();
  const { user, system } = process.threadCpuUsage();
  // A shard that mostly waits for its writer threads would otherwise look stalled, and never be split.
  const cpuMs = (user + system) / 1000 + threadWriterWaits.waitedMs;
  return { busyMs: active, idleMs: idle, cpuMs, saturatedMs: saturation.saturatedMs };
}

function nativeWakeUps(): WakeUps | undefined {
  if (wakeThread === undefined) return undefined;
  const sockets = threadSockets();
  return {
    onWake: (woken) => sockets?.onWake(woken) ?? 0,
    wake: wakeThread,
    deferTurn: sockets?.defer ?? turnTimer.defer,
  };
}

/** Connects a Shard to this thread: its disks, its sockets, its clock and its port to the coordinator. */
class ShardThread {
  private readonly task: ShardTask;
  private readonly overrides: ShardOverrides;
  private readonly shard: Shard;
  private readonly descriptors: DescriptorCache;
  private readonly jobs: BackgroundPool;
  private readonly scrubThread = new ScrubThread();
  private readonly idleTimer: NodeJS.Timeout;
  private readonly pulseTimer: NodeJS.Timeout;
  private readonly resolve: () => void;
  private readonly reject: (error: unknown) => void;
  private readonly logger;
  private readonly clientLog: ClientLog;
  private readonly tls: ThreadTls;
  private readonly toCoordinator = new Link({
    clock: systemClock,
    send: (message) => {
      this.report({ kind: 'link', message });
      return true;
    },
  });
  private readonly toMetrics: ChannelLink;
  private readonly toMirror: ChannelLink;
  private readonly listeners = new ShardListeners(
    (name) => this.serving(name),
    (report) => this.report(report),
  );
  private certificates: ShardTask['certificates'];
  private storeWarnings: ShardTask['storeWarnings'];
  private isClosing = false;
  /** False if this Node version cannot transfer sockets in messages. */
  private canPass = true;

  constructor(
    task: ShardTask,
    overrides: ShardOverrides,
    tier: ShardEnvironment['tier'],
    resolve: () => void,
    reject: (error: unknown) => void,
  ) {
    this.task = task;
    this.certificates = task.certificates;
    this.storeWarnings = task.storeWarnings;
    this.overrides = overrides;
    this.resolve = resolve;
    this.reject = reject;
    this.logger = createLogger({ thread: `shard-${task.start.memory.mesh.self}`, level: task.logLevels });
    this.clientLog = new ClientLog(task.clientLines, this.logger, sharedMs);
    this.tls = new ThreadTls(task.tls, (listener, client, reason) =>
      loggerOf(this.clientLog, 'kafka.network').warn({ client, listener, reason }, handshakeFailed),
    );
    const states = new Map(task.directories.map(({ path, state }) => [path, state]));
    this.jobs = new BackgroundPool(this.clientLog, states, task.logLevels, {
      count: task.backgroundThreads,
      totals: task.start.nodeTotals,
      shard: task.start.memory.mesh.self,
      coresWithoutShard: () => task.cores - this.shard.metadata.placement.shardsInUse,
    });
    this.descriptors = new DescriptorCache(task.descriptorBudget);
    this.toMetrics = threadLink(task, 'metrics', task.start.memory.mesh.self);
    this.toMirror = threadLink(task, 'mirror', task.start.memory.mesh.self);
    const environment = this.createEnvironment(tier);
    this.shard = new Shard(task.start, overrides.environment?.(environment) ?? environment);
    turnTimer.onEnd = (durationMs, endMs) => {
      this.shard.metrics.countTurn(durationMs);
      saturation.turnEnded(endMs);
    };
    overrides.started?.(this.shard);
    this.openLinks();
    this.idleTimer = setInterval(() => this.shard.tick(), idleCheckMs);
    this.pulseTimer = setInterval(() => this.beat(), limits.pulseIntervalMs);
    task.port.on('message', (command: ShardCommand) => this.handleCommand(command));
    this.report({ kind: 'ready', threadId });
    collectWhenIdle();
  }

  private openLinks(): void {
    const { shard, toCoordinator, toMetrics, toMirror } = this;
    toCoordinator.serve(statsService, (_, reply) => reply(null, shard.stats()));
    toCoordinator.serve(flushService, (_, reply) => shard.maintenance.flushAll(() => reply(null, null)));
    toCoordinator.peerStarted();
    toMetrics.serve(shareActivityService, (_, reply) => reply(null, shard.shares.report()));
    toMetrics.serve(lagService, (_, reply) => shard.monitoring.lag.find((report) => reply(null, report)));
    toMetrics.serve(trafficService, (_, reply) => reply(null, trafficReportOf(shard)));
    toMetrics.open();
    toMirror.open();
  }

  private openDisk({ path, state: memory }: ShardDirectory): RealDisk {
    const { task, logger, descriptors } = this;
    const state = new DirectoryState(new Int32Array(memory));
    const watch = new OperationWatch(state.health?.cellsOf(task.start.memory.mesh.self));
    const isOneOfMany = task.directories.length > 1;
    const policy = new SpeedPolicy();
    return new RealDisk({ root: path, clock: systemClock, logger, descriptors, isOneOfMany, state, policy, watch });
  }

  private createEnvironment(tier: ShardEnvironment['tier']): ShardEnvironment {
    const { task, logger, clientLog } = this;
    const clock = systemClock;
    const disks = task.directories.map((directory) => this.openDisk(directory));
    const directories = task.directories.map(({ isClean, crash, logs }, index) => {
      return { disk: this.overrides.disk?.(disks[index]) ?? disks[index], isClean, crash, logs: new Int32Array(logs) };
    });
    const appended = (): void => {
      for (const disk of disks) disk.flushWrites();
    };
    return {
      clock,
      sharedMs,
      softwareVersion: manifest.version,
      softwareCommit: buildCommit(),
      certificates: () => this.certificates,
      storeWarnings: () => this.storeWarnings,
      patterns: new ClientPatterns((task) => this.jobs.tryPatterns(task)),
      checkStores: async (wanted, keys) => {
        const { storesProblem } = await import('#engine/io/tls/listener-material.ts');
        const { newListenersProblem } = await import('./listener-checks.ts');
        const problem = await newListenersProblem(this.shard.config.effective, wanted);
        return problem ?? storesProblem(wanted, keys, this.tls.materials);
      },
      assignPartitions: (assignor, task) => this.jobs.assignPartitions(assignor, task),
      assignTasks: (input) => this.jobs.assignTasks(input),
      directoryChangedMs,
      verifySegment: this.scrubThread.verify,
      random: new SystemRandom(),
      logger,
      clientLog,
      events: eventLogOf(logger),
      logSummaryMs: 2000,
      logLevels: new LogLevels(task.logLevels),
      checksum,
      compression,
      recordWalk,
      codec: controlCodec(),
      decodeOverrides: decodeTopicConfig,
      defer: turnTimer.defer,
      wakeUps: nativeWakeUps(),
      jobs: this.jobs,
      lookUp: (host, found) => {
        addressOfHost(host).then(found, (error: Error) =>
          logger.warn({ err: error, host }, 'a host in max.connections.per.ip.overrides cannot be resolved'),
        );
      },
      connect: (host, port, events, connected) => {
        const tls = this.tls.clientOf(this.shard.config.fixed.interBrokerListenerName);
        return (this.overrides.connect ?? connect)({ host, port, events, connected, tls });
      },
      directories,
      appended,
      ...(canDuplicateDescriptors
        ? { giveConnection: (leaving: LeavingConnection) => this.report({ kind: 'handOver', ...leaving }) }
        : {}),
      askForCheckpoints: (which) => this.report({ kind: 'checkpoint', which }),
      createJournal: (directory, done) =>
        this.toCoordinator.ask(journalService, directory, (error, journal) => (error ? fatal(error) : done(journal!))),
      logLost: (row) => this.report({ kind: 'logLost', row }),
      clientPushed: (push) => this.toMetrics.notify(clientPushed, push),
      ...(tier && { tier }),
      mirrorThread: mirrorThreadCalls(this.toMirror),
      volumeSpace,
      digests,
      ...this.providerAccess(),
      kerberos,
      openLog: jsonLogs(logger),
      fatal,
      loopTimes,
    };
  }

  private providerAccess(): Pick<ShardEnvironment, 'tokenChecker' | 'fetchToken'> {
    const { logger, task } = this;
    const count = (): void => this.shard.metrics.add('failedProviderRequests', 1);
    const failures = new PeerFailures({ clock: systemClock, logger, count });
    const fetched = (url: string, keys: string): void => this.report({ kind: 'providerKeys', url, keys });
    return {
      tokenChecker: (settings) => tokenChecker(settings, logger, { failures, known: task.providerKeys, fetched }),
      fetchToken: tokenFetcher(failures),
    };
  }

  private beat(): void {
    const { homeShards, runningShards } = this.shard.metadata.placement;
    this.shard.beat();
    this.descriptors.shrinkTo(Math.floor((this.task.descriptorBudget * homeShards) / runningShards));
  }

  private handleCommand(command: ShardCommand): void {
    switch (command.kind) {
      case 'segments':
        this.shard.addSegments(command.segments);
        this.report({ kind: 'segmentsAdded', number: command.number });
        break;
      case 'delta':
        this.shard.apply(command.delta, () =>
          this.report({ kind: 'deltaApplied', imageOffset: command.delta.imageOffset, isFull: command.delta.full }),
        );
        break;
      case 'listen':
        if (!this.isClosing) this.listeners.listen(command.listeners, command.backlog);
        break;
      case 'renewLink':
        this.shard.renewLink(command.link);
        this.report({ kind: 'linkRenewed', thread: command.link.thread });
        break;
      case 'link':
        this.toCoordinator.receive(command.message);
        break;
      case 'adopt':
        this.adopt(command);
        break;
      case 'receive':
        this.receive(command);
        break;
      case 'moveConnections':
        this.shard.connections.move(command.to, command.ids);
        break;
      case 'certificates':
        this.tls.renew(command.listener, command.material);
        break;
      case 'expiries':
        [this.certificates, this.storeWarnings] = [command.certificates, command.storeWarnings];
        break;
      case 'closeListener':
        this.listeners.close(command.listener);
        this.tls.forget(command.listener);
        this.shard.connections.closeListener(command.listener);
        break;
      case 'checkpointed':
        this.shard.checkpointed(command.which);
        break;
      case 'recover':
        this.shard.recover(command.directoryIds, command.lastStop);
        break;
      case 'releaseSlots':
      case 'adoptSlots':
      case 'sampleTraffic':
        this.shard.handoffs.handleCommand(command, (report) => this.report(report));
        break;
      case 'close':
        this.close();
        break;
    }
  }

  private serving(name: string): Omit<ListenOptions, 'host' | 'port'> {
    return {
      ...this.acceptOptions(name, undefined, (transport) => this.shard.accept(transport, name)),
      failed: (error) => this.clientLog.warn({ err: error, listener: name }, 'a connection could not be accepted'),
      handOver: {
        isWanted: () => this.shard.connections.isOverShare(this.shard.metadata.placement.shardsInUse),
        give: (offer, address) => this.handOver(offer, address, name),
        pass: (socket, address) => this.canPass && this.pass(socket, address, name),
      },
    };
  }

  /** `entry` is how the connection is already counted. */
  private acceptOptions(
    name: string,
    entry: ConnectionAdmission | undefined,
    accept: AcceptOptions['accept'],
  ): AcceptOptions {
    const tls = this.tls.serverOf(name);
    const acceptIfKnown: AcceptOptions['accept'] = (transport) => {
      // While a listener is added or removed, this shard may not know how to protect it.
      const known = this.shard.config.effective.brokerListeners.find(({ listener }) => listener === name);
      if (known !== undefined && usesTls(known.securityProtocol) === (tls !== undefined)) return accept(transport);
      if (entry !== undefined) this.shard.connections.leave(transport.remoteAddress, entry);
      return null;
    };
    return { accept: acceptIfKnown, tls };
  }

  private handOver(offer: number, address: string, listener: string): void {
    const { connections } = this.shard;
    const entry = connections.enter(address, listener);
    const entrance = this.acceptOptions(listener, entry, (transport) => this.shard.accept(transport, listener, entry));
    if (entry === 'served') this.report({ kind: 'handOver', offer, address, listener });
    else if (entry === 'refused') closeOfferedConnection(offer);
    // The connection waits on the shard that accepted it.
    else if (!reclaim(offer, address, entrance)) {
      connections.leave(address, entry);
    }
  }

  private pass(socket: Socket, address: string, listener: string): boolean {
    const entry = this.shard.connections.enter(address, listener);
    if (entry === 'refused') socket.destroy();
    else if (entry !== 'served' || !this.send(socket, address, listener)) {
      const entrance = this.acceptOptions(listener, entry, (transport) =>
        this.shard.accept(transport, listener, entry),
      );
      receive(socket, address, entrance);
    }
    return true;
  }

  private send(socket: Socket, address: string, listener: string): boolean {
    try {
      this.task.port.postMessage({ kind: 'pass', socket, address, listener }, [socket]);
    } catch (error) {
      this.canPass = false;
      this.logger.info(
        { reason: (error as Error).message },
        'one thread serves all connections: this Node version cannot transfer them between threads',
      );
    }
    return this.canPass;
  }

  private receive({ socket, address, listener }: Extract<ShardCommand, { kind: 'receive' }>): void {
    if (!this.isClosing) {
      const entrance = this.acceptOptions(listener, 'served', (transport) =>
        this.shard.adopt(transport, listener, undefined),
      );
      receive(socket, address, entrance);
      return;
    }
    (socket as Socket).destroy();
    this.shard.connections.leave(address);
  }

  private adopt({ fd, address, listener, moved, tlsOffer }: Extract<ShardCommand, { kind: 'adopt' }>): void {
    const entrance = this.acceptOptions(listener, 'served', (transport) =>
      this.shard.adopt(transport, listener, moved),
    );
    const isTaken = !this.isClosing && adopt(fd, address, entrance, tlsOffer);
    if (!isTaken) this.shard.connections.leave(address);
    this.report({ kind: 'adopted', fd });
  }

  private close(): void {
    this.isClosing = true;
    this.toMetrics[Symbol.dispose]();
    this.listeners.closeAll();
    this.shard.close((failedDirectories) => {
      this.toMirror[Symbol.dispose]();
      clearInterval(this.idleTimer);
      clearInterval(this.pulseTimer);
      this.report({ kind: 'closed', failedDirectories: [...failedDirectories] });
      Promise.all([this.jobs.close(), this.scrubThread.close()]).then(() => {
        this.task.port.close();
        this.resolve();
      }, this.reject);
    });
  }

  private report(report: ShardReport): void {
    this.task.port.postMessage(report);
  }
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { runShard as 'module.exports' };

/** Throws from the event loop, where nothing catches it, because the thread's state can no longer be trusted. */
function fatal(error: unknown): void {
  setImmediate(() => {
    throw error;
  });
}
