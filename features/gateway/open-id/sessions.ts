import { randomBytes } from 'node:crypto';
import { HttpError } from '../../common/http-error.ts';
import { evictFromLargestOwner } from '../http/fair-share.ts';
import type { LoginChecks, OpenIdProvider, OpenIdTokens } from './provider.ts';

interface Login extends LoginChecks {
  /** The IP address that started the login. */
  readonly owner: string;
  readonly next: string;
  readonly returnTo: URL;
  readonly beganAtMs: number;
}

interface Session {
  /** The user. */
  readonly owner: string;
  tokens: OpenIdTokens;
  renewal: Promise<void> | null;
  usedAtMs: number;
}

const loginMs = 10 * 60_000;
const maxLogins = 1000;
const maxSessions = 2000;
const idleMs = 12 * 3_600_000;
/** A token is refreshed this long before it expires. */
const renewalMs = 30_000;

type Provider = Pick<OpenIdProvider, 'newChecks' | 'loginPage' | 'tokensFor' | 'renewed' | 'revoke'>;

/**
 * Browser sessions for OpenID logins. Tokens stay in the gateway, and the browser gets a random session ID. All tables
 * are bounded, and evict the oldest entry of the address or user that has the most.
 */
export class OpenIdSessions {
  private readonly provider: Provider;
  private readonly now: () => number;
  private readonly userOf: (token: string) => string;
  private readonly notRenewed: ((error: HttpError) => void) | undefined;
  private readonly logins = new Map<string, Login>();
  private readonly sessions = new Map<string, Session>();

  constructor(
    provider: Provider,
    now: () => number = Date.now,
    userOf: (token: string) => string = () => '',
    notRenewed?: (error: HttpError) => void,
  ) {
    this.notRenewed = notRenewed;
    this.userOf = userOf;
    this.provider = provider;
    this.now = now;
  }

  /**
   * @param next the page of the console that the browser wants, as a path.
   * @param returnTo the address to which the provider sends the browser.
   * @param owner the browser's address.
   */
  async begin(next: string, returnTo: URL, owner = ''): Promise<{ readonly state: string; readonly page: URL }> {
    const checks = await this.provider.newChecks();
    const page = await this.provider.loginPage(checks, returnTo);
    this.logins.set(checks.state, { ...checks, owner, next, returnTo, beganAtMs: this.now() });
    evictFromLargestOwner(this.logins, maxLogins);
    return { state: checks.state, page };
  }

  /**
   * Throws an HttpError unless the response matches a login started by this browser.
   *
   * @param response the callback parameters.
   * @param state the state issued to this browser.
   * @param check rejects for a token that must not get a session.
   */
  async finish(
    response: URLSearchParams,
    state: string | undefined,
    check?: (token: string) => Promise<void>,
  ): Promise<{ session: string; next: string }> {
    const login = this.logins.get(response.get('state') ?? '');
    if (login === undefined || login.state !== state || this.now() - login.beganAtMs > loginMs)
      throw new HttpError(400, 'this login has expired, or began in another browser: open the console again');
    this.logins.delete(login.state);
    const address = new URL(login.returnTo);
    address.search = response.toString();
    const tokens = await this.provider.tokensFor(address, login);
    await check?.(tokens.token);
    const session = randomBytes(32).toString('base64url');
    this.sessions.set(session, { owner: this.userOf(tokens.token), tokens, renewal: null, usedAtMs: this.now() });
    evictFromLargestOwner(this.sessions, maxSessions);
    return { session, next: login.next };
  }

  /** The token of a session, for an `Authorization` header. Null if the browser has to log in again. */
  async tokenOf(name: string): Promise<string | null> {
    const session = this.sessions.get(name);
    if (session === undefined) return null;
    const nowMs = this.now();
    if (nowMs - session.usedAtMs > idleMs) return this.endSession(name);
    // Reinsert the session to keep the Map in LRU order.
    this.sessions.delete(name);
    this.sessions.set(name, session);
    session.usedAtMs = nowMs;
    if (nowMs > session.tokens.endsAtMs - renewalMs) await this.renew(session);
    return this.now() < session.tokens.endsAtMs ? session.tokens.token : this.endSession(name);
  }

  /** Returns whether the session existed. Rejects if token revocation fails, but the session ends regardless. */
  async end(name: string): Promise<boolean> {
    const session = this.sessions.get(name);
    if (session === undefined) return false;
    this.sessions.delete(name);
    await session.renewal;
    if (session.tokens.refreshToken !== null) await this.provider.revoke(session.tokens.refreshToken);
    return true;
  }

  private endSession(name: string): null {
    this.sessions.delete(name);
    return null;
  }

  /** Concurrent requests share a refresh. If it fails, the old token is used until it expires. */
  private async renew(session: Session): Promise<void> {
    const { refreshToken } = session.tokens;
    if (refreshToken === null) return;
    session.renewal ??= this.provider
      .renewed(refreshToken)
      .then(
        (tokens) => {
          session.tokens = tokens;
        },
        (error: unknown) => {
          if (!(error instanceof HttpError)) throw error;
          this.notRenewed?.(error);
        },
      )
      .finally(() => {
        session.renewal = null;
      });
    await session.renewal;
  }
}
