import { Socket } from 'node:net';
import { closeDuplicate, duplicateDescriptor, offerDescriptor, takeDescriptor } from '#native/descriptors.ts';

export { canDuplicateDescriptors, takeDescriptor } from '#native/descriptors.ts';

/**
 * The kernel hashes connections across the threads that listen on a port, which distributes a few connections unevenly:
 * with two threads, four connections all land on the same one in one case out of eight. A thread with more than its
 * share therefore hands accepted connections to another, which duplicates the descriptor, because each thread closes
 * only its own. A connection in transit is an offer, which is closed if the thread exits before another has taken it
 * (`takeDescriptor`).
 */
export interface HandOver {
  /** Whether the next connection should go to another thread. */
  isWanted(): boolean;
  /** Hands over an offer, which must eventually be taken or rejected. */
  give(offer: number, remoteAddress: string): void;
  /** Sends the socket in a message, where offers are unsupported. Returns false if it stays on this thread. */
  pass?(socket: Socket, remoteAddress: string): boolean;
}

/** The socket's file descriptor; null if it is closed or is not an OS socket. */
export function descriptorOf(socket: Socket): number | null {
  const { _handle: handle } = socket as unknown as { readonly _handle: { readonly fd?: number } | null };
  const fd = handle?.fd;
  return fd === undefined || fd < 0 ? null : fd;
}

/** Detaches a connection from this thread without disturbing it. Returns its offer, or null if it cannot move. */
export function detach(socket: Socket): number | null {
  const fd = descriptorOf(socket);
  const offer = fd === null ? null : offerDescriptor(fd);
  if (offer !== null) socket.destroy();
  return offer;
}

/** Closes a connection that was offered and that no thread takes. */
export function closeOfferedConnection(offer: number): void {
  const fd = takeDescriptor(offer);
  if (fd !== null) closeDuplicate(fd);
}

/**
 * Wraps a duplicate of `fd` in a paused socket; null if descriptors are exhausted. The kernel preserves the socket
 * options (no delay, keep alive).
 */
export function reattach(fd: number): Socket | null {
  const own = duplicateDescriptor(fd);
  if (own === null) return null;
  const options = { fd: own, allowHalfOpen: true, pauseOnCreate: true };
  return new Socket(options as ConstructorParameters<typeof Socket>[0]);
}
