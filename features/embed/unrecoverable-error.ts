/** Thrown by a handler if a retry cannot help: the job is rejected, and its dead letter gets the message. */
export class UnrecoverableError extends Error {
  override readonly name: string = 'UnrecoverableError';
}
