import type { ThreadIndex } from '../../base/brands.ts';
import type { Request } from '../../broker/request.ts';
import type { Mesh } from '../../threads/mesh.ts';
import { type ForwardMessage, type ForwardOrigin, type ForwardReply, ownOrigin } from '../../threads/messages.ts';

export function originOf({ clientId, identity }: Request): ForwardOrigin {
  return { clientId, identity };
}

/** Forwards controller requests to the coordinator thread as raw bytes, and returns the responses. */
export class Forwarder {
  private readonly mesh: Mesh;
  private readonly coordinator: ThreadIndex;
  private readonly waiting = new Map<number, (body: Uint8Array | null) => void>();
  private nextId = 1;

  constructor(mesh: Mesh, coordinator: ThreadIndex) {
    this.mesh = mesh;
    this.coordinator = coordinator;
  }

  /** Sends the request's body, or `body` in its place (a request that the broker makes on a client's behalf). */
  forward(request: Request, onResponse: (body: Uint8Array | null) => void, body?: Uint8Array): void {
    const { bytes, end } = request.exchange;
    const sent = body ?? bytes.slice(request.bodyStart, end);
    this.send(request.api.key, request.version, originOf(request), sent, onResponse);
  }

  send(
    apiKey: number,
    version: number,
    origin: ForwardOrigin,
    body: Uint8Array,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    this.sendFrom(origin, false, apiKey, version, body, onResponse);
  }

  /**
   * Sends a request that the broker makes itself (AlterPartition, AllocateProducerIds, AssignReplicasToDirs).
   * `onResponse` gets null if no controller responded within half a minute: the request may have been carried out or
   * not.
   */
  sendOwn(apiKey: number, version: number, body: Uint8Array, onResponse: (body: Uint8Array | null) => void): void {
    this.sendFrom(ownOrigin, true, apiKey, version, body, onResponse);
  }

  /** Sends a request that the broker makes on behalf of a client. The client itself needs no permission for it. */
  sendForClient(
    apiKey: number,
    version: number,
    body: Uint8Array,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    this.sendFrom(ownOrigin, false, apiKey, version, body, onResponse, true);
  }

  private sendFrom(
    origin: ForwardOrigin,
    isOfBroker: boolean,
    apiKey: number,
    version: number,
    body: Uint8Array,
    onResponse: (body: Uint8Array | null) => void,
    isForClient = false,
  ): void {
    // The controller has a single thread, so it only takes requests that fit a chunk.
    if (body.length > this.mesh.arena.description.largestBytes) {
      onResponse(null);
      return;
    }
    const id = this.nextId;
    this.nextId += 1;
    this.waiting.set(id, onResponse);
    const sent = this.mesh.sendControl(this.coordinator, {
      type: 'forward',
      id,
      apiKey,
      version,
      clientId: origin.clientId,
      identity: origin.identity,
      isOfBroker,
      isForClient,
      body,
    } satisfies ForwardMessage);
    if (!sent) {
      this.waiting.delete(id);
      onResponse(null);
    }
  }

  replied({ id, body }: ForwardReply): void {
    const onResponse = this.waiting.get(id);
    this.waiting.delete(id);
    onResponse?.(body);
  }
}
