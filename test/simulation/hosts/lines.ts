import { type ProbeConnection, type ProbeConnectionEvents, probeIntervalMs } from '#engine/base/host-line.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProcessLife } from '../world/process-life.ts';

/** Linux acknowledges at most one keep-alive probe of a connection in this time (tcp_invalid_ratelimit). */
const acknowledgeEveryMs = 500;
const maxProbes = 127;
const connectMs = 5_000;

/** The environment of the simulated probe connections. */
export interface ProbeWorld {
  readonly cluster: Cluster;
  /** Whether the accept queue of a stopped process is full, so that its kernel drops new connections. */
  isQueueFull(nodeId: number): boolean;
  /** Reports a random packet loss between two nodes. */
  lost(from: number, to: number): void;
}

/** A probe connection between two kernels. It survives while their processes are paused, but not a power failure. */
export class SimulatedProbeConnection implements ProbeConnection {
  private readonly world: ProbeWorld;
  private readonly from: ProcessLife;
  private readonly to: number;
  private readonly events: ProbeConnectionEvents;
  /** The process at the other end, once the connection is open. */
  private target: ProcessLife | null = null;
  private acknowledgedMs = 0;
  private respondedMs = Number.NEGATIVE_INFINITY;
  private probedMs = 0;
  private probesOut = 0;
  private isOver = false;
  private isClosed = false;

  constructor(world: ProbeWorld, from: ProcessLife, to: number, events: ProbeConnectionEvents) {
    this.world = world;
    this.from = from;
    this.to = to;
    this.events = events;
    this.connect(0);
  }

  quietMs(): number {
    return this.isOver ? 0 : Math.round(this.nowMs - this.acknowledgedMs);
  }

  probe(): void {
    if (this.quietMs() < probeIntervalMs) return;
    this.probedMs = this.nowMs;
    if (++this.probesOut > maxProbes) this.end();
    else this.send(this.from.nodeId, this.to, () => this.probeArrived());
  }

  close(): void {
    this.isOver = true;
    this.isClosed = true;
  }

  private get nowMs(): number {
    return this.world.cluster.world.scheduler.nowMs;
  }

  private after(delayMs: number, act: () => void): void {
    this.world.cluster.world.scheduler.after(delayMs, () => {
      if (!this.isOver && this.from.isAlive) act();
    });
  }

  private send(from: number, to: number, arrive: () => void): void {
    const { network } = this.world.cluster;
    if (!network.carries(from, to)) return;
    const delayMs = network.packetDelayMs(from, to);
    if (delayMs === null) this.world.lost(from, to);
    else this.after(delayMs, () => network.carries(from, to) && arrive());
  }

  private reply(arrive: () => void): void {
    this.send(this.to, this.from.nodeId, arrive);
  }

  private connect(waitedMs: number): void {
    if (this.target !== null) return;
    if (waitedMs >= connectMs) {
      this.end();
      return;
    }
    this.after(1_000, () => this.connect(waitedMs + 1_000));
    this.send(this.from.nodeId, this.to, () => {
      const life = this.world.cluster.node(this.to).listening;
      if (life === null) this.reply(() => this.end());
      else if (!this.world.isQueueFull(this.to)) this.reply(() => this.opened(life));
    });
  }

  private opened(life: ProcessLife): void {
    if (this.target !== null) return;
    this.target = life;
    this.acknowledgedMs = this.nowMs;
    life.onDeath(() => this.reply(() => this.end()));
    this.keepAlive();
    this.emit(() => this.events.opened());
  }

  private keepAlive(): void {
    const dueInMs = Math.max(this.acknowledgedMs, this.probedMs) + probeIntervalMs - this.nowMs;
    if (dueInMs <= 0) this.probe();
    // Kernel timers fire slightly late.
    this.after((dueInMs > 0 ? dueInMs : probeIntervalMs) + 10, () => this.keepAlive());
  }

  private probeArrived(): void {
    if (this.target?.isAlive !== true) this.reply(() => this.end());
    else if (this.nowMs - this.respondedMs >= acknowledgeEveryMs) {
      this.respondedMs = this.nowMs;
      this.reply(() => {
        this.acknowledgedMs = this.nowMs;
        this.probesOut = 0;
      });
    }
  }

  private end(): void {
    this.isOver = true;
    this.emit(() => this.events.closed());
  }

  private emit(event: () => void): void {
    this.from.enter(() => this.isClosed || event());
  }
}
