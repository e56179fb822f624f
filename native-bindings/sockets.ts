import { loadPrebuilt } from './load-native.ts';

/**
 * The functions of sockets.c, for this thread's sockets. The caller assigns the slots. Functions that return a byte
 * count return a negative errno on failure.
 */
export interface NativeSockets {
  /**
   * `happened` receives the number of slot and flag pairs in `events`. Returns false if this Node version is
   * unsupported.
   */
  open(events: Int32Array, happened: (count: number) => void): boolean;
  /** Polls again from within `happened`. Replaces `events` with the new ones, and returns their count. */
  lookAgain(): number;
  /** Returns a token with which `wake` raises an event in `wakerSlot`, or 0 if no descriptor is available. */
  wakeToken(): number;
  /** May be called on any thread, also on one that has opened no sockets. */
  wake(token: number): void;
  /** Duplicates the descriptor of a non-blocking connection, and watches it for `pollIn`. */
  add(slot: number, fd: number): number;
  /** Sets the awaited events. Errors are always reported, except with `watchNothing`. */
  watch(slot: number, flags: number): number;
  read(slot: number, into: Uint8Array): number;
  /**
   * Writes the pieces in [from, to), skipping the first `skipBytes`. `more` is 1 if further bytes follow immediately.
   */
  write(slot: number, pieces: readonly unknown[], from: number, to: number, skipBytes: number, more: number): number;
  sendFile(slot: number, fd: number, positionBytes: number, lengthBytes: number): number;
  shutDown(slot: number): number;
  /** The descriptor, which still belongs to the socket. */
  descriptor(slot: number): number;
  /** `reset` = 1: the peer gets a reset. */
  close(slot: number, reset: number): number;
}

/** Flags of epoll. */
export const pollIn = 0x1;
export const pollOut = 0x4;
export const pollError = 0x8;
export const pollHangUp = 0x10;
/** The peer will send nothing more; there may still be bytes to read. */
export const pollPeerDone = 0x2000;
export const watchNothing = -1;
export const wakerSlot = -1;
/** How many pairs `events` can hold. */
export const eventsAtOnce = 256;

/** The maximum number of buffers in one write. */
export const piecesAtOnce = 256;

/** Null if there is no binary for this platform: see build.ts. */
export const nativeSockets = loadPrebuilt<NativeSockets>('sockets');
