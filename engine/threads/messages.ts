/** Control messages between the coordinator and the shards. Plain data, encoded by the mesh's codec. */
import { type Identity, ownIdentity } from '../security/identity.ts';

/** The sender of a request, as reported to the controller. */
export interface ForwardOrigin {
  readonly clientId: string | null;
  readonly identity: Identity;
}

/** The origin of requests that the broker makes itself: they come from no connection. */
export const ownOrigin: ForwardOrigin = { clientId: null, identity: ownIdentity };

/** A request for the controller, which a shard has received or originated. */
export interface ForwardMessage extends ForwardOrigin {
  readonly type: 'forward';
  readonly id: number;
  readonly apiKey: number;
  readonly version: number;
  /** The broker makes this request itself, not for a client. */
  readonly isOfBroker: boolean;
  /** The broker makes the request on behalf of a client, but with its own permissions. */
  readonly isForClient?: boolean;
  readonly body: Uint8Array;
}

/** The reply to a forwarded request: a response body in the request's version. */
export interface ForwardReply {
  readonly type: 'forwardReply';
  readonly id: number;
  /**
   * Null: the request could not be read, and its connection is to be closed; or, for a request of the broker's own, no
   * controller responded.
   */
  readonly body: Uint8Array | null;
}

/** A request to the thread that owns a resource. The response has the same ID. */
export interface AskMessage {
  readonly type: 'ask';
  readonly id: number;
  readonly request: object;
}

export interface ResponseMessage {
  readonly type: 'response';
  readonly id: number;
  readonly response: unknown;
}

/** The requesting thread no longer waits for the response. */
export interface CancelMessage {
  readonly type: 'cancel';
  readonly id: number;
}

export type ControlMessage = ForwardMessage | ForwardReply | AskMessage | ResponseMessage | CancelMessage;
