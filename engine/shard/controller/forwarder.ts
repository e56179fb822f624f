import type { Request } from '../../broker/request.ts';
import { type ForwardMessage, type ForwardOrigin, forwardService, ownOrigin } from '../../threads/forwarding.ts';
import type { Link } from '../../threads/link.ts';

/** Null: there is no response, because of a `LinkError` or for a reason that `forwardService` names. */
type OnResponse = (body: Uint8Array | null) => void;

export function originOf({ clientId, identity }: Request): ForwardOrigin {
  return { clientId, identity };
}

/** Forwards controller requests to the coordinator thread as raw bytes, and returns the responses. */
export class Forwarder {
  private readonly link: Link;
  private readonly maxBodyBytes: number;

  constructor(link: Link, maxBodyBytes: number) {
    this.link = link;
    this.maxBodyBytes = maxBodyBytes;
  }

  /** Sends the request's body, or `body` in its place (a request that the broker makes on a client's behalf). */
  forward(request: Request, onResponse: OnResponse, body?: Uint8Array): void {
    const { bytes, end } = request.exchange;
    const sent = body ?? bytes.slice(request.bodyStart, end);
    this.send(request.api.key, request.version, originOf(request), sent, onResponse);
  }

  send(apiKey: number, version: number, origin: ForwardOrigin, body: Uint8Array, onResponse: OnResponse): void {
    this.ask({ apiKey, version, ...origin, isOfBroker: false, body }, onResponse);
  }

  /**
   * Sends a request that the broker makes itself (AlterPartition, AllocateProducerIds, AssignReplicasToDirs).
   * `onResponse` gets null if no controller responded within half a minute: the request may have been carried out or
   * not.
   */
  sendOwn(apiKey: number, version: number, body: Uint8Array, onResponse: OnResponse): void {
    this.ask({ apiKey, version, ...ownOrigin, isOfBroker: true, body }, onResponse);
  }

  /** Sends a request that the broker makes on behalf of a client. The client itself needs no permission for it. */
  sendForClient(apiKey: number, version: number, body: Uint8Array, onResponse: OnResponse): void {
    this.ask({ apiKey, version, ...ownOrigin, isOfBroker: false, isForClient: true, body }, onResponse);
  }

  private ask(message: ForwardMessage, onResponse: OnResponse): void {
    if (message.body.length > this.maxBodyBytes) onResponse(null);
    else this.link.ask(forwardService, message, (_error, body) => onResponse(body ?? null));
  }
}
