/** In-memory handshakes that test whether two nodes could connect. Host names are not verified. */
import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { clientSideOf, type TlsMaterial } from '../../base/tls.ts';
import { contextOptions } from '../net/tls-options.ts';
import { pemBlocks } from './pem.ts';
import { KeyStoreError } from './store-error.ts';

/** Node parses revocation lists on the calling shard, so a trial does without those that would stall it. */
const maxListBytes = 256 * 1024;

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

/** Node tries only the first CA with the issuer's name, so CAs of that name that did not sign are left out. */
function optionsFacing(own: TlsMaterial, peer: TlsMaterial): ReturnType<typeof contextOptions> {
  const chain = pemBlocks(peer.chain ?? '').map(({ text }) => new X509Certificate(text));
  const trusted = own.trusted?.filter((text) => {
    const authority = new X509Certificate(text);
    const isNamesake = (each: X509Certificate): boolean =>
      each.checkIssued(authority) && !each.verify(authority.publicKey);
    return !chain.some(isNamesake);
  });
  const { crls, ...rest } = own;
  const fits = crls !== undefined && crls.bytes.length <= maxListBytes;
  return contextOptions({ ...rest, ...(fits && { crls }), trusted: trusted ?? null });
}

async function handshakeProblem(ofPeer: TlsMaterial, ofServer: TlsMaterial): Promise<string | null> {
  const ofClient = clientSideOf(ofPeer);
  const [near, far] = duplexPair();
  const requestCert = ofServer.clientCertificates !== 'none';
  const server = createServer({ ...optionsFacing(ofServer, ofClient), requestCert, rejectUnauthorized: false });
  const client = connect({ ...optionsFacing(ofClient, ofServer), socket: near, checkServerIdentity: () => undefined });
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
