/**
 * The server's side of SCRAM. All of its hashes are quick, because the costly one was computed when the password was
 * set.
 */
import { toBase64 } from '../../base/base64.ts';
import type { Digests } from '../../base/digests.ts';
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import { refused, type SaslServer, type SaslSession, type SaslStep, type UsedCredential } from './exchange.ts';
import { type ScramMechanism, scramIterations } from './mechanisms.ts';
import { type ScramCredential, xor } from './scram-keys.ts';
import { type ClientFirst, parseClientFinal, parseClientFirst } from './scram-messages.ts';

export interface ScramUser {
  readonly credential: ScramCredential;
  readonly session: SaslSession;
}

export interface ScramUsers {
  /** Undefined if the user does not exist, or has no credential for this mechanism. */
  find(mechanism: ScramMechanism, name: string): ScramUser | undefined;
  /** Like `find`, for a delegation token ID. */
  findToken(mechanism: ScramMechanism, id: string): Promise<ScramUser | undefined>;
  /** Whether a credential has been neither replaced nor deleted. */
  isCurrent(mechanism: ScramMechanism, used: UsedCredential): boolean;
  /** A credential for a name that does not exist. It is the same in each attempt, and looks like a real one. */
  decoy(mechanism: ScramMechanism, name: string): ScramCredential;
}

/** Set by clients that authenticate with a delegation token: its id is the name, its HMAC the password. */
const tokenExtension = 'tokenauth';
const nonceBytes = 24;

interface ScramExchange {
  readonly first: ClientFirst;
  readonly serverFirst: string;
  readonly nonce: string;
  readonly credential: ScramCredential;
  /** Undefined if the user does not exist. The client learns that only after its proof. */
  readonly session: SaslSession | undefined;
}

export class ScramServer implements SaslServer {
  private readonly mechanism: ScramMechanism;
  private readonly users: ScramUsers;
  private readonly digests: Digests;
  private exchange: ScramExchange | null = null;

  constructor(mechanism: ScramMechanism, users: ScramUsers, digests: Digests) {
    this.mechanism = mechanism;
    this.users = users;
    this.digests = digests;
  }

  next(message: Uint8Array): SaslStep | Promise<SaslStep> {
    const text = decodeUtf8(message, 0, message.length);
    return this.exchange === null ? this.begin(text) : this.finish(text, this.exchange);
  }

  private begin(text: string): SaslStep | Promise<SaslStep> {
    const first = parseClientFirst(text);
    if (first === null) return refused("the client's first message is not a SCRAM message");
    const { mechanism, users } = this;
    if (first.authorizationId !== '' && first.authorizationId !== first.name) {
      const told = 'Authentication failed: Client requested an authorization id that is different from username';
      return refused(told, told);
    }
    if (first.extensions.get(tokenExtension)?.toLowerCase() !== 'true') {
      return this.challenge(first, users.find(mechanism, first.name));
    }
    return users.findToken(mechanism, first.name).then((found) => this.challenge(first, found));
  }

  private challenge(first: ClientFirst, found: ScramUser | undefined): SaslStep {
    const credential = found?.credential ?? this.users.decoy(this.mechanism, first.name);
    if (credential.iterations < scramIterations.min) {
      return refused(`the credential has ${credential.iterations} iterations, fewer than ${scramIterations.min}`);
    }
    const nonce = `${first.nonce}${toBase64(this.digests.randomBytes(nonceBytes))}`;
    const serverFirst = `r=${nonce},s=${toBase64(credential.salt)},i=${credential.iterations}`;
    this.exchange = { first, serverFirst, nonce, credential, session: found?.session };
    return { kind: 'challenge', bytes: utf8(serverFirst) };
  }

  private finish(text: string, { first, serverFirst, nonce, credential, session }: ScramExchange): SaslStep {
    const { digests, mechanism } = this;
    const { digest } = mechanism;
    const final = parseClientFinal(text);
    if (final === null) return refused("the client's final message is not a SCRAM message");
    // librdkafka 2.0 and earlier put their own nonce before the server's, which already begins with it.
    if (!this.isSame(final.nonce, nonce) && !this.isSame(final.nonce, `${first.nonce}${nonce}`)) {
      return refused('the nonce of the final message does not match this exchange');
    }
    if (!this.isSame(final.channelBinding, toBase64(utf8(first.gs2Header)))) {
      return refused('the header of the final message differs from that of the first');
    }
    const signed = utf8(`${first.bare},${serverFirst},${final.withoutProof}`);
    const signature = digests.hmac(digest, credential.storedKey, signed);
    const isLong = final.proof.length === mechanism.digestBytes;
    const shown = digests.hash(digest, isLong ? xor(final.proof, signature) : signature);
    const isProved = digests.equal(shown, credential.storedKey);
    if (session === undefined) return refused('there is no such user or token');
    if (!isProved) return refused('the password is wrong');
    const bytes = utf8(`v=${toBase64(digests.hmac(digest, credential.serverKey, signed))}`);
    // The key is copied, because it may be a view of a large buffer, and moves between threads with the connection.
    const used: UsedCredential = session.principal.fromToken
      ? { kind: 'token', id: first.name }
      : { kind: 'password', name: first.name, digest: Uint8Array.from(credential.storedKey) };
    return { kind: 'authenticated', bytes, session, credential: used };
  }

  private isSame(given: string, expected: string): boolean {
    return this.digests.equal(utf8(given), utf8(expected));
  }
}
