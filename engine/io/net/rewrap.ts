import { Socket } from 'node:net';

/**
 * This is the only module that uses net.Socket internals. A server's sockets copy each read into a new Buffer. Moving
 * the handle to a socket created with `onread` lets the kernel read into our own memory, three to five times faster.
 */
interface StreamHandle {
  useUserBuffer(buffer: Uint8Array): void;
}

export interface OnRead {
  readonly buffer: () => Uint8Array;
  readonly callback: (length: number) => boolean;
}

/**
 * Moves an accepted, still paused connection (`pauseOnConnect`) into a socket that reads into our memory. Returns null
 * if the Node version or socket type lacks a suitable handle; the caller then keeps the original socket.
 */
export function rewrap(accepted: Socket, onread: () => OnRead): Socket | null {
  const shell = accepted as unknown as { _handle: unknown };
  const handle = shell._handle;
  if (!isStreamHandle(handle)) return null;
  // Without its handle the accepted socket closes nothing when it is destroyed, but its server no longer counts it.
  // That keeps the server's maxConnections and close() correct.
  shell._handle = null;
  accepted.destroy();
  const options = { handle, onread: onread(), allowHalfOpen: true };
  return new Socket(options as unknown as ConstructorParameters<typeof Socket>[0]);
}

const placeholder = new ArrayBuffer(0);

/** Node 26.15 asks the `buffer` of an `onread` view whether it is detached, which throws for shared memory. */
class SharedView extends Uint8Array<ArrayBufferLike> {
  override get buffer(): ArrayBuffer {
    return placeholder;
  }
}

/** Returns a view of the same bytes that `onread` accepts. Only Node may use it. */
export function readableInto(bytes: Uint8Array): Uint8Array {
  return bytes.buffer instanceof SharedArrayBuffer
    ? new SharedView(bytes.buffer, bytes.byteOffset, bytes.length)
    : bytes;
}

function isStreamHandle(handle: unknown): handle is StreamHandle {
  return (
    typeof handle === 'object' &&
    handle !== null &&
    'useUserBuffer' in handle &&
    typeof handle.useUserBuffer === 'function'
  );
}
