import type { ControllerClient } from '../controller-access/channel/controller-client.ts';
import { wakeThread } from '../io/net/native-sockets.ts';
import { Sleeper } from '../ring/wait.ts';
import { type ControlCodec, type LinkDescription, Mesh } from '../threads/mesh.ts';
import type { ControlMessage, ForwardReply } from '../threads/messages.ts';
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
  private readonly options: CoordinatorThreadOptions;
  private readonly mesh: Mesh;
  private readonly turn: Turn;
  /** Waiting on the doorbell does not keep an event loop alive; this timer does. */
  private readonly keepAlive = setInterval(() => this.turn.request(), 1000);

  constructor(options: CoordinatorThreadOptions) {
    this.options = options;
    const { memory, codec, defer, fatal } = options;
    const { self, doorbells } = memory.mesh;
    const onControl = (thread: number, message: unknown): void => this.receive(thread, message as ControlMessage);
    this.mesh = new Mesh(memory.mesh, { arena: arenaOf(memory), codec, onControl, wake: wakeThread });
    const sleeper = new Sleeper(doorbells, self, () => this.turn.request());
    this.turn = new Turn(this.mesh, sleeper, defer, () => false, fatal);
    this.turn.request();
  }

  renewLink(link: LinkDescription): void {
    this.mesh.renew(link);
    this.turn.request();
  }

  close(): void {
    clearInterval(this.keepAlive);
  }

  private receive(thread: number, message: ControlMessage): void {
    if (message.type !== 'forward') throw new Error(`the coordinator got a message of type ${message.type}`);
    const asker = this.mesh.link(thread);
    const onResponse = (body: Uint8Array | null): void => {
      // Drop the reply, because the dead thread's replacement reuses the same request IDs.
      if (asker.isDead) return;
      const sent = this.mesh.sendControl(thread, { type: 'forwardReply', id: message.id, body } satisfies ForwardReply);
      if (!sent)
        this.mesh.sendControl(thread, { type: 'forwardReply', id: message.id, body: null } satisfies ForwardReply);
    };
    this.options.toController.forward(message, onResponse);
  }
}
