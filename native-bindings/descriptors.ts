import { loadPrebuilt } from './load-native.ts';

interface NativeDescriptors {
  offer(fd: number): number;
  take(offer: number): number;
  duplicate(fd: number): number;
  close(fd: number): void;
  isCached(fd: number, positionBytes: number, lengthBytes: number, aheadBytes: number): boolean;
  addressOf(memory: Uint8Array): number;
  keepProbing(fd: number): boolean;
  msSinceAcknowledgement(fd: number): number;
}

const native = loadPrebuilt<NativeDescriptors>('descriptors');

export const canDuplicateDescriptors = native !== null;

/** Duplicates a descriptor. The copy must be closed separately. Returns null if descriptors are exhausted. */
export function duplicateDescriptor(fd: number): number | null {
  const made = native === null ? -1 : native.duplicate(fd);
  return made < 0 ? null : made;
}

/**
 * Offers an open connection to the other threads, under a second descriptor. Returns the offer's number, or null if
 * there is no descriptor left. If this thread ends before another has taken the offer, the connection is closed.
 */
export function offerDescriptor(fd: number): number | null {
  const offer = native === null ? -1 : native.offer(fd);
  return offer < 0 ? null : offer;
}

/** Returns the descriptor, which the caller must close. Null: the thread that offered it has ended. */
export function takeDescriptor(offer: number): number | null {
  const fd = native === null ? -1 : native.take(offer);
  return fd < 0 ? null : fd;
}

/** Closes a duplicated descriptor. In a worker, node:fs would warn about closing a descriptor that it did not open. */
export function closeDuplicate(fd: number): void {
  native?.close(fd);
}

export const canQueryPageCache = native !== null;

/**
 * Whether a part of a file is completely in the page cache, and so are the next `aheadBytes` as far as the file has
 * them. False without native code.
 */
export function isCached(fd: number, positionBytes: number, lengthBytes: number, aheadBytes = 0): boolean {
  return native?.isCached(fd, positionBytes, lengthBytes, aheadBytes) ?? false;
}

/** The low 32 bits of an array's address, from which direct I/O needs its alignment. Null without native code. */
export const addressOf = native?.addressOf ?? null;

/** Requires native code, because TCP acknowledgements are not visible to JavaScript. */
export const canProbeConnections = native !== null;

/**
 * Enables a TCP keep-alive probe after each second without an acknowledgement, starting at once if one is overdue.
 * Returns false on failure.
 */
export function keepProbing(fd: number): boolean {
  return native?.keepProbing(fd) ?? false;
}

/** How long ago the peer's kernel last acknowledged something on a TCP connection; null if that is not known. */
export function msSinceAcknowledgement(fd: number): number | null {
  const ms = native?.msSinceAcknowledgement(fd) ?? -1;
  return ms < 0 ? null : ms;
}
