import { connect, type PeerCertificate } from 'node:tls';
import type { Address } from '#client/addresses.ts';

/** The certificate of a TLS server, which is empty if the server refuses the handshake. Null for any other server. */
export function probeTls({ host, port }: Address, timeoutMs: number): Promise<PeerCertificate | null> {
  return new Promise((resolve) => {
    // Nothing is sent over this connection, so it is safe to accept and report an untrusted certificate.
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: timeoutMs });
    const end = (certificate: PeerCertificate | null): void => {
      socket.destroy();
      resolve(certificate);
    };
    socket.once('secureConnect', () => end(socket.getPeerCertificate()));
    // Some servers require a client certificate, and send a TLS alert without one.
    socket.once('error', ({ message }) => end(/alert/i.test(message) ? ({} as PeerCertificate) : null));
    socket.once('timeout', () => end(null));
    socket.once('close', () => end(null));
  });
}
