/** The service through which shards reach the controller. The coordinator thread provides it. */
import { type Identity, ownIdentity } from '../security/identity.ts';
import type { Service } from './link.ts';

/** The sender of a request, as reported to the controller. */
export interface ForwardOrigin {
  readonly clientId: string | null;
  readonly identity: Identity;
}

/** The origin of requests that the broker makes itself: they come from no connection. */
export const ownOrigin: ForwardOrigin = { clientId: null, identity: ownIdentity };

/** A request for the controller, which a shard has received or originated. */
export interface ForwardMessage extends ForwardOrigin {
  readonly apiKey: number;
  readonly version: number;
  /** The broker makes this request itself, not for a client. */
  readonly isOfBroker: boolean;
  /** The broker makes the request on behalf of a client, but with its own permissions. */
  readonly isForClient?: boolean;
  readonly body: Uint8Array;
}

/**
 * Responds with a response body in the request's version. Null: the request could not be read, and its connection is to
 * be closed; or, for a request of the broker's own, no controller responded.
 */
export const forwardService: Service<ForwardMessage, Uint8Array | null> = { name: 'forward' };
