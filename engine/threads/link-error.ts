import { ReasonedError } from '../base/reasoned-error.ts';

const messages = {
  /** The request was not sent. */
  'not-running': 'the other thread has not started yet',
  /** The request was not sent, because too many are pending. */
  overloaded: 'the other thread does not respond',
  /** The request was not sent, or its response was not. */
  'too-large': 'the request is too large',
  /** The request has had no effect. See `MovedError`. */
  moved: 'another shard owns the replica',
  died: 'the other thread has died',
  timeout: 'the other thread did not respond in time',
  /** The error has the handler's message. */
  failed: 'the request failed on the other thread',
  closed: 'the broker is stopping',
} as const;

export type LinkFailure = keyof typeof messages;

/** A request to another thread has no response. It may have been carried out, unless its reason says otherwise. */
export class LinkError extends ReasonedError<LinkFailure> {
  constructor(reason: LinkFailure, message: string = messages[reason]) {
    super(reason, message);
  }
}

/** The request is about a replica that another shard owns. */
export class MovedError extends LinkError {
  readonly shard: number;

  constructor(shard: number) {
    super('moved', `shard ${shard} owns the replica`);
    this.shard = shard;
  }
}
