/** Explains the handshakes that a server of Node's TLS has refused. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** The reason for a `tlsClientError`; null if the client has only disconnected. */
export function refusalOf(
  error: NodeJS.ErrnoException & { readonly reason?: string },
  socket: TLSSocket,
): string | null {
  // Node closes the connection of an untrusted client, and then reports only that it has closed.
  if (socket.authorizationError) return untrusted(socket);
  // OpenSSL's reason has no error numbers and source lines.
  return error.code === 'ECONNRESET' ? null : (error.reason ?? error.message);
}

export function untrusted({ authorizationError }: TLSSocket): string {
  return `the client's certificate is not trusted: ${authorizationError}`;
}

/** It identifies a connection even after Node has closed it and forgotten its address. */
export function unencryptedSocket(socket: TLSSocket): Socket {
  return (socket as unknown as { _parent: Socket })._parent;
}
