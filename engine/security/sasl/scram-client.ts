import { fromBase64, toBase64 } from '../../base/base64.ts';
import type { Digests } from '../../base/digests.ts';
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import { type SaslClient, SaslRejection } from './exchange.ts';
import { type ScramMechanism, scramIterations } from './mechanisms.ts';
import { clientKey, saltPassword, serverKey, xor } from './scram-keys.ts';
import { parseServerFirst, toSaslName } from './scram-messages.ts';

export interface ScramLogin {
  readonly name: string;
  readonly password: string;
  /** The name is the id of a delegation token, and the password its HMAC. */
  readonly isToken?: boolean;
}

const nonceBytes = 24;
const gs2Header = 'n,,';

/** The client's side of SCRAM. It also checks that the server knows the user's credential. */
export class ScramClient implements SaslClient {
  readonly mechanism: string;
  private readonly kind: ScramMechanism;
  private readonly login: ScramLogin;
  private readonly digests: Digests;
  private readonly nonce: string;
  private readonly clientFirstBare: string;
  /** The response that proves that the server knows the credential. */
  private expected: Uint8Array | null = null;

  constructor(kind: ScramMechanism, login: ScramLogin, digests: Digests) {
    this.mechanism = kind.name;
    this.kind = kind;
    this.login = login;
    this.digests = digests;
    this.nonce = toBase64(digests.randomBytes(nonceBytes));
    this.clientFirstBare = `n=${toSaslName(login.name)},r=${this.nonce}${login.isToken === true ? ',tokenauth=true' : ''}`;
  }

  first(): Uint8Array {
    return utf8(`${gs2Header}${this.clientFirstBare}`);
  }

  next(challenge: Uint8Array): null | Promise<Uint8Array> {
    const text = decodeUtf8(challenge, 0, challenge.length);
    if (this.expected === null) return this.prove(text);
    const shown = /^v=([A-Za-z0-9+/=]+)/.exec(text);
    const signature = shown === null ? null : fromBase64(shown[1]!);
    if (signature === null || !this.digests.equal(signature, this.expected)) {
      throw new SaslRejection("the server could not prove that it knows this user's credential");
    }
    return null;
  }

  private async prove(serverFirst: string): Promise<Uint8Array> {
    const { digests, kind, login } = this;
    const parsed = parseServerFirst(serverFirst);
    if (parsed === null) throw new SaslRejection("the server's response is not a SCRAM message");
    const { nonce, salt, iterations } = parsed;
    if (!nonce.startsWith(this.nonce) || nonce === this.nonce) {
      throw new SaslRejection("the server's nonce does not belong to this exchange");
    }
    if (iterations < scramIterations.min || iterations > maxIterations) {
      const range = `${scramIterations.min} to ${maxIterations}`;
      throw new SaslRejection(`the server asks for ${iterations} iterations; ${range} are allowed`);
    }
    const { saltedPassword } = await saltPassword(digests, kind, login.password, iterations, salt);
    const withoutProof = `c=${toBase64(utf8(gs2Header))},r=${nonce}`;
    const signed = utf8(`${this.clientFirstBare},${serverFirst},${withoutProof}`);
    const key = clientKey(digests, kind, saltedPassword);
    const signature = digests.hmac(kind.digest, digests.hash(kind.digest, key), signed);
    this.expected = digests.hmac(kind.digest, serverKey(digests, kind, saltedPassword), signed);
    return utf8(`${withoutProof},p=${toBase64(xor(key, signature))}`);
  }
}

/** Other servers may use more iterations than Kafka allows. This cap protects the client's CPU. */
const maxIterations = 1_000_000;
