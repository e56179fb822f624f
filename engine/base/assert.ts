/**
 * A violated invariant, which is a bug in Millrace. It terminates the component that threw it, and is never sent to a
 * client.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

export function unreachable(value: never): never {
  throw new InvariantError(`unreachable value ${String(value)}`);
}
