/** The server's side of OAUTHBEARER (RFC 7628). */
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import { refused, type SaslServer, type SaslStep, userPrincipal } from './exchange.ts';

export interface CheckedToken {
  readonly name: string;
  readonly expiresAtMs: number;
}

/** Checks the signature, issuer, audience and times of a token. */
export interface TokenChecker {
  /** Begins to fetch the provider's keys, so that a later outage does not lock out clients. */
  prepare?(): void;
  /** Returns the reason as a text if the token is invalid. The text contains no part of the token. */
  check(token: string): Promise<CheckedToken | string>;
  /** For OAuth over PLAIN with a token endpoint: gets a token with a client's credentials, and checks it. */
  checkClient?(id: string, secret: string): Promise<CheckedToken | string>;
}

const invalidToken = '{"status":"invalid_token"}';

export class OauthServer implements SaslServer {
  private readonly tokens: TokenChecker;
  /** Set when the client was told that its token is invalid. The client then ends the exchange itself. */
  rejection: string | null = null;

  constructor(tokens: TokenChecker) {
    this.tokens = tokens;
  }

  next(message: Uint8Array): SaslStep | Promise<SaslStep> {
    if (this.rejection !== null) return refused(this.rejection, invalidToken);
    const first = parseFirst(decodeUtf8(message, 0, message.length));
    if (first === null) return refused('Invalid OAUTHBEARER client first message');
    return this.tokens.check(first.token).then((checked) => this.respond(checked, first.authorizationId));
  }

  private respond(checked: CheckedToken | string, authorizationId: string): SaslStep {
    if (typeof checked === 'string') {
      this.rejection = checked;
      return { kind: 'challenge', bytes: utf8(invalidToken) };
    }
    const { name, expiresAtMs } = checked;
    if (authorizationId !== '' && authorizationId !== name) {
      const told =
        "Authentication failed: Client requested an authorization id that is different from the token's principal name";
      return refused(told, told);
    }
    return {
      kind: 'authenticated',
      bytes: new Uint8Array(0),
      session: { principal: userPrincipal(name), expiresAtMs },
    };
  }
}

interface FirstMessage {
  /** Empty if it is missing. */
  readonly authorizationId: string;
  readonly token: string;
}

/**
 * A header, then pairs, each followed by the separator 1, and a last separator. Pairs other than `auth` are extensions,
 * which are not used here.
 */
function parseFirst(text: string): FirstMessage | null {
  const parts = text.split('\x01');
  const header = /^n,(?:a=([^,]+))?,$/.exec(parts[0]!);
  const pairs = parts.slice(1, -2);
  const isWhole = parts.length >= 4 && parts.at(-1) === '' && parts.at(-2) === '';
  if (header === null || !isWhole || !pairs.every((pair) => /^[A-Za-z]+=[!-~ \t\r\n]+$/.test(pair))) return null;
  const token = pairs.map((pair) => /^auth=bearer +([-_.~+/=a-z0-9]+)$/i.exec(pair)?.[1]).find(Boolean);
  return token === undefined ? null : { authorizationId: header[1] ?? '', token };
}
