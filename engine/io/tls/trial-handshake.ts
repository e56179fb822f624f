/** In-memory handshakes that test whether two nodes could connect. Host names are not verified. */
import { duplexPair } from 'node:stream';
import { connect, createServer, type TLSSocket } from 'node:tls';
import type { TlsMaterial } from '../../base/tls.ts';
import { contextOptions } from '../net/tls-options.ts';
import { KeyStoreError } from './store-error.ts';

/** Stores are rolled out broker by broker, so the old and new ones must trust each other. Throws KeyStoreError. */
export async function checkMutualTrust(before: TlsMaterial, wanted: TlsMaterial): Promise<void> {
  // The check is meaningless if the broker does not trust its own current certificate.
  if ((await handshakeProblem(before, before)) !== null) return;
  const problem = (await handshakeProblem(before, wanted)) ?? (await handshakeProblem(wanted, before));
  if (problem === null) return;
  throw new KeyStoreError(
    `brokers with the old and the new stores could not connect (${problem}): first add the new authority to the trust stores of all brokers`,
  );
}

async function handshakeProblem(ofClient: TlsMaterial, ofServer: TlsMaterial): Promise<string | null> {
  const [near, far] = duplexPair();
  const requestCert = ofServer.clientCertificates !== 'none';
  const server = createServer({ ...contextOptions(ofServer), requestCert, rejectUnauthorized: false });
  const client = connect({ ...contextOptions(ofClient), socket: near, checkServerIdentity: () => undefined });
  const failure = new Promise<string>((resolve) => {
    const failed = ({ code, message }: NodeJS.ErrnoException): void => resolve(code ?? message);
    client.on('error', failed);
    server.on('tlsClientError', failed);
  });
  const connected = new Promise((resolve) => client.once('secureConnect', resolve));
  const accepted = new Promise<string | null>((resolve) =>
    server.once('secureConnection', ({ authorized, authorizationError }: TLSSocket) =>
      resolve(authorized || !requestCert ? null : String(authorizationError)),
    ),
  );
  server.emit('connection', far);
  const problem = await Promise.race([failure, connected.then(() => accepted)]);
  client.destroy();
  far.destroy();
  return problem;
}
