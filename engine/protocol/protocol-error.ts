import { ReasonedError } from '../base/reasoned-error.ts';

/** Why bytes could not be read as a message, or a message could not be written in the version asked for. */
export type ProtocolErrorReason =
  /** The bytes end before the value does, or a length points past their end. */
  | 'truncated'
  /** More elements are claimed than the remaining bytes could hold. */
  | 'count-too-large'
  /** A negative length where no null is allowed, or one beyond the type's limit. */
  | 'bad-length'
  /** A variable-length integer of more bytes or bits than its type has. */
  | 'bad-varint'
  /** A null for a field that cannot be null in this version. */
  | 'unexpected-null'
  /** A tagged field that this version does not have, of a wrong size, or out of order. */
  | 'bad-tag'
  /** An extension whose JSON cannot be parsed, or does not have the declared shape. */
  | 'bad-json'
  /** A version that the message does not have. */
  | 'unsupported-version'
  /** A non-ignorable field that this version lacks has a non-default value. */
  | 'field-not-in-version'
  /** An integer outside the range of its type or of the engine, or an invalid UUID. */
  | 'out-of-range'
  /** Bytes are left where the message should have ended. */
  | 'trailing-bytes';

export class ProtocolError extends ReasonedError<ProtocolErrorReason> {
  override readonly name = 'ProtocolError';
}

/** Called by generated code. */
export function refuseVersion(message: string, version: number): never {
  throw new ProtocolError('unsupported-version', `${message} has no version ${version}`);
}

/** Called by generated code. */
export function refuseField(message: string, field: string, version: number): never {
  throw new ProtocolError(
    'field-not-in-version',
    `${message} has no field ${field} in version ${version}, but it is set`,
  );
}

/** Called by generated code. */
export function refuseTag(message: string, tag: number, version: number): never {
  throw new ProtocolError('bad-tag', `${message} has no tag ${tag} in version ${version}`);
}
