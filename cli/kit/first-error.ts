/** The error that ended a block whose resources then failed to close, as a consumer does after its password is revoked. */
export function firstError(thrown: unknown): unknown {
  return thrown instanceof SuppressedError ? firstError(thrown.suppressed) : thrown;
}
