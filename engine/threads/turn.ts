import { limits } from '../base/limits.ts';
import type { Sleeper } from '../ring/wait.ts';
import type { Mesh } from './mesh.ts';
import { activity, type Pulse } from './pulse.ts';

/** What a turn does after it has drained the inbound rings. True: work is left for another turn. */
export type TurnWork = () => boolean;

/**
 * The rhythm of a thread. Every event (bytes on a socket, a ring of the doorbell, a finished disk operation) asks for a
 * turn. The turn comes once the events at hand have been taken, does a bounded amount of work, and publishes what it
 * wrote. After a turn with nothing left to do the thread says that it sleeps.
 */
export class Turn {
  private readonly mesh: Mesh;
  private readonly sleeper: Sleeper;
  private readonly defer: (run: () => void) => void;
  private readonly work: TurnWork;
  private readonly fatal: (error: unknown) => void;
  private readonly pulse: Pulse | undefined;
  private requested = false;
  private isTaking = false;
  private readonly run = (): void => this.take();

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
    mesh.onWrote = () => this.ensure();
  }

  request(): void {
    if (this.requested) return;
    this.requested = true;
    this.sleeper.stayAwake();
    this.defer(this.run);
  }

  /** For work that a turn under way does itself, or reports as left: no further turn is needed then. */
  ensure(): void {
    if (!this.isTaking) this.request();
  }

  private take(): void {
    this.requested = false;
    this.isTaking = true;
    this.pulse?.beat();
    this.pulse?.doing(activity.rings);
    try {
      const more = this.mesh.drain(limits.descriptorsPerTurn);
      const isLeft = this.work();
      // No doorbell rings when a ring has room again, so what found no room asks for another turn.
      const waiting = this.mesh.publish();
      this.isTaking = false;
      this.pulse?.doing(activity.waiting);
      if (this.requested) return;
      if (more || isLeft || waiting) {
        this.request();
        return;
      }
      this.sleeper.prepareToSleep();
      if (this.mesh.hasInbound() || !this.sleeper.sleep()) this.request();
    } catch (error) {
      this.isTaking = false;
      this.fatal(error);
    }
  }
}
