import { Socket } from 'node:net';
import {
  closeDuplicate,
  duplicateDescriptor,
  offerDescriptor,
  takeDescriptor,
} from '../../../native-bindings/descriptors.ts';

export { canDuplicateDescriptors, takeDescriptor } from '../../../native-bindings/descriptors.ts';

/**
 * The kernel distributes connections by a hash among the threads that listen on a port. With two threads, one of them
 * gets all of four connections in one case out of seven. So a thread that has more than its share gives an accepted
 * connection to another thread. That thread uses a descriptor of its own, because each thread closes only its own
 * descriptors. On its way the connection is an offer, which is closed if the thread ends before another has taken it
 * (`takeDescriptor`).
 */
export interface HandOver {
  /** Whether the next connection should go to another thread. */
  isWanted(): boolean;
  /** Takes an offer, which must be taken or refused in the end. */
  give(offer: number, remoteAddress: string): void;
  /** Where there are no offers, a message can carry the connection itself. False: the connection stays here. */
  pass?(socket: Socket, remoteAddress: string): boolean;
}

/** Node's descriptor for the socket; null if it is closed, or is not a socket of the kernel's. */
export function descriptorOf(socket: Socket): number | null {
  const { _handle: handle } = socket as unknown as { readonly _handle: { readonly fd?: number } | null };
  const fd = handle?.fd;
  return fd === undefined || fd < 0 ? null : fd;
}

/** Takes the connection out of this thread without any effect on it, and returns its offer. Null: it has to stay. */
export function takeOut(socket: Socket): number | null {
  const fd = descriptorOf(socket);
  const offer = fd === null ? null : offerDescriptor(fd);
  if (offer !== null) socket.destroy();
  return offer;
}

/** Closes a connection that was offered and that no thread takes. */
export function closeOffered(offer: number): void {
  const fd = takeDescriptor(offer);
  if (fd !== null) closeDuplicate(fd);
}

/**
 * The connection in this thread, paused, under a new descriptor; null if there is none left. Its options (no delay,
 * keep alive) are stored in the kernel and stay the same.
 */
export function takeIn(fd: number): Socket | null {
  const own = duplicateDescriptor(fd);
  if (own === null) return null;
  const options = { fd: own, allowHalfOpen: true, pauseOnCreate: true };
  return new Socket(options as ConstructorParameters<typeof Socket>[0]);
}
