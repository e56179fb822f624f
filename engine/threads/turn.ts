import { limits } from '../base/limits.ts';
import type { Sleeper } from '../ring/wait.ts';
import type { Mesh } from './mesh.ts';
import { activity, type Pulse } from './pulse.ts';

/** What a turn does after it has drained the inbound rings. True: work is left for another turn. */
export type TurnWork = () => boolean;

/**
 * Schedules a thread's work. Every event (socket data, the doorbell, a completed disk operation) requests a turn. The
 * turn runs after the pending events, does a bounded amount of work and publishes its writes. If no work is left, the
 * thread marks itself as asleep.
 */
export class Turn {
  private readonly mesh: Mesh;
  private readonly sleeper: Sleeper;
  private readonly defer: (run: () => void) => void;
  private readonly work: TurnWork;
  private readonly fatal: (error: unknown) => void;
  private readonly pulse: Pulse | undefined;
  private requested = false;
  private isRunning = false;
  private readonly run = (): void => this.runTurn();

  constructor(
    mesh: Mesh,
    sleeper: Sleeper,
    defer: (run: () => void) => void,
    work: TurnWork,
    fatal: (error: unknown) => void,
    pulse?: Pulse,
  ) {
    this.pulse = pulse;
    this.mesh = mesh;
    this.sleeper = sleeper;
    this.defer = defer;
    this.work = work;
    this.fatal = fatal;
    mesh.onWrite = () => this.ensure();
  }

  request(): void {
    if (this.requested) return;
    this.requested = true;
    this.sleeper.stayAwake();
    this.defer(this.run);
  }

  /** Requests a turn unless one is running. Use it for work that the running turn will do or report as remaining. */
  ensure(): void {
    if (!this.isRunning) this.request();
  }

  private runTurn(): void {
    this.requested = false;
    this.isRunning = true;
    this.pulse?.beat();
    this.pulse?.doing(activity.rings);
    try {
      const more = this.mesh.drain(limits.descriptorsPerTurn);
      const isLeft = this.work();
      // No doorbell signals free ring space, so data that did not fit needs another turn.
      const waiting = this.mesh.publish();
      this.isRunning = false;
      this.pulse?.doing(activity.waiting);
      if (this.requested) return;
      if (more || isLeft || waiting) {
        this.request();
        return;
      }
      this.sleeper.prepareToSleep();
      if (this.mesh.hasInbound() || !this.sleeper.sleep()) this.request();
    } catch (error) {
      this.isRunning = false;
      this.fatal(error);
    }
  }
}
