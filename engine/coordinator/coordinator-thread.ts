import type { ThreadIndex } from '../base/brands.ts';
import type { ControllerClient } from '../controller-access/channel/controller-client.ts';
import { systemClock } from '../io/clock.ts';
import { wakeThread } from '../io/net/native-sockets.ts';
import { Sleeper } from '../ring/wait.ts';
import { controlLinks } from '../threads/control-links.ts';
import { forwardService } from '../threads/forwarding.ts';
import type { Link, LinkMessage } from '../threads/link.ts';
import { type ControlCodec, type LinkDescription, Mesh } from '../threads/mesh.ts';
import { arenaOf, type ThreadMemory } from '../threads/thread-memory.ts';
import { Turn } from '../threads/turn.ts';

export interface CoordinatorThreadOptions {
  readonly memory: ThreadMemory;
  readonly codec: ControlCodec;
  readonly toController: Pick<ControllerClient, 'forward'>;
  readonly defer: (run: () => void) => void;
  readonly fatal: (error: unknown) => void;
}

/**
 * The coordinator's end of the rings: takes requests that shards forward to the controller, and returns its responses.
 */
export class CoordinatorThread {
  private readonly mesh: Mesh;
  private readonly links: ReadonlyMap<ThreadIndex, Link>;
  private readonly turn: Turn;
  /** Waiting on the doorbell does not keep an event loop alive; this timer does. */
  private readonly keepAlive = setInterval(() => this.turn.request(), 1000);

  constructor({ memory, codec, toController, defer, fatal }: CoordinatorThreadOptions) {
    const { self, doorbells } = memory.mesh;
    const onControl = (thread: number, message: unknown): void =>
      this.links.get(thread)!.receive(message as LinkMessage);
    this.mesh = new Mesh(memory.mesh, { arena: arenaOf(memory), codec, onControl, wake: wakeThread });
    this.links = controlLinks(this.mesh, systemClock);
    for (const link of this.links.values()) {
      link.serve(forwardService, (message, reply) => toController.forward(message, (body) => reply(null, body)));
    }
    const sleeper = new Sleeper(doorbells, self, () => this.turn.request());
    this.turn = new Turn(this.mesh, sleeper, defer, () => false, fatal);
    this.turn.request();
  }

  renewLink(link: LinkDescription): void {
    if (this.mesh.renew(link) !== undefined) this.links.get(link.thread)!.peerStarted();
    this.turn.request();
  }

  close(): void {
    clearInterval(this.keepAlive);
  }
}
