import { Backoff } from '../base/backoff.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { type OpenProbeConnection, type ProbeConnection, probeIntervalMs } from '../base/host-line.ts';
import { handshakeLimits } from '../base/io-limits.ts';
import type { Endpoint } from '../metadata/image/states.ts';

/**
 * `unknown` means that there is no probe connection, or that no probe was ever acknowledged. A proxy or firewall may
 * drop them all.
 */
export type HostState = 'unknown' | 'reachable' | 'silent';

export interface MonitoredHostOptions {
  readonly endpoint: Endpoint;
  readonly clock: Clock;
  readonly openLine: OpenProbeConnection;
  /** millrace.host.silence.ms */
  readonly silenceMs: number;
  changed(state: HostState, before: HostState): void;
}

/** After this delay, the kernel's own probe has usually been acknowledged. */
const lateMs = probeIntervalMs + 100;
/** How many additional probes must be lost. Probes are counted because a stalled node has sent none. */
const probesNeeded = 5;
/** At this probe a second connection is opened, because a firewall may have dropped the state of the first. */
const spareAtProbe = 3;
/** The reconnect backoff, which doubles until a probe is acknowledged. */
const initialBackoffMs = 50;
const maxBackoffMs = 10_000;
/**
 * SSL and SASL_SSL. These listeners log a warning and close a connection that has no handshake, so the probe connection
 * is replaced before that.
 */
const encryptedProtocols: ReadonlySet<number> = new Set([1, 3]);
const renewalMs = handshakeLimits.ms - 3 * probeIntervalMs;

/** Keeps a probe connection to the host of one broker, and reports whether that host is reachable. */
export class MonitoredHost {
  private readonly options: MonitoredHostOptions;
  private state: HostState = 'unknown';
  private connection: ProbeConnection | null = null;
  /** A replacement connection that is being opened. */
  private spare: ProbeConnection | null = null;
  private openedMs = 0;
  private timer: Timer | null = null;
  private lostProbes = 0;
  private readonly backoff = new Backoff(initialBackoffMs, maxBackoffMs);

  constructor(options: MonitoredHostOptions) {
    this.options = options;
    this.scheduleReconnect();
  }

  /** Asks the kernel again, because the host may have responded since the last check. */
  get isSilent(): boolean {
    return this.state === 'silent' && this.connection !== null && this.connection.quietMs() >= this.options.silenceMs;
  }

  close(): void {
    this.timer?.cancel();
    this.connection?.close();
    this.spare?.close();
  }

  private scheduleReconnect(): void {
    this.schedule(this.backoff.nextMs(), () => this.openSpare());
  }

  private openSpare(): void {
    if (this.spare !== null) return;
    const line: ProbeConnection = this.options.openLine(this.options.endpoint, {
      opened: () => this.opened(line),
      closed: () => this.closed(line),
    });
    this.spare = line;
  }

  private opened(line: ProbeConnection): void {
    this.connection?.close();
    this.connection = line;
    this.spare = null;
    this.openedMs = this.options.clock.monotonicMs();
    this.lostProbes = 0;
    this.schedule(lateMs, () => this.check(line));
    if (this.state === 'silent') this.transitionTo('reachable');
  }

  private closed(line: ProbeConnection): void {
    if (line === this.spare) this.spare = null;
    else this.connection = null;
    if (this.connection !== null) return;
    if (this.spare === null) this.scheduleReconnect();
    else this.timer?.cancel();
    this.transitionTo('unknown');
  }

  private check(line: ProbeConnection): void {
    const { clock, endpoint, silenceMs } = this.options;
    const quietMs = line.quietMs();
    const ageMs = clock.monotonicMs() - this.openedMs;
    if (encryptedProtocols.has(endpoint.securityProtocol) && ageMs >= renewalMs) this.openSpare();
    if (quietMs < lateMs) {
      this.lostProbes = 0;
      this.schedule(lateMs - quietMs, () => this.check(line));
      // The acknowledgement in the TCP handshake does not prove that probes get through.
      if (ageMs - quietMs < probeIntervalMs / 2) return;
      this.backoff.reset();
      this.transitionTo('reachable');
    } else if (this.state === 'unknown') this.schedule(probeIntervalMs / 2, () => this.check(line));
    else {
      const remainingMs = silenceMs - quietMs;
      const hasProbed = this.lostProbes >= probesNeeded;
      line.probe();
      if (++this.lostProbes === spareAtProbe) this.openSpare();
      const stepMs = (silenceMs - lateMs) / probesNeeded;
      this.schedule(hasProbed && remainingMs > 0 ? Math.min(remainingMs, stepMs) : stepMs, () => this.check(line));
      if (hasProbed && remainingMs <= 0) this.transitionTo('silent');
    }
  }

  private transitionTo(state: HostState): void {
    const before = this.state;
    this.state = state;
    if (state !== before) this.options.changed(state, before);
  }

  private schedule(delayMs: number, fire: () => void): void {
    this.timer?.cancel();
    this.timer = this.options.clock.schedule(delayMs, fire);
  }
}
