import { HttpError } from '../../common/http-error.ts';
import { Caller } from '../http/caller.ts';
import { type Call, Reply, type Route } from '../http/route.ts';
import { withFailurePage } from './failure-page.ts';
import type { OpenIdProvider } from './provider.ts';
import type { OpenIdSessions } from './sessions.ts';

const loginPath = '/log-in';
const returnPath = '/log-in/done';
const sessionCookie = 'millrace_session';
const stateCookie = 'millrace_log_in';
/** Bounded because the path is stored for each pending login. */
const maxNextLength = 2000;

export interface OpenIdServices {
  readonly provider: Pick<OpenIdProvider, 'logOutPage'>;
  readonly sessions: OpenIdSessions;
  /** Where browsers reach the console, if a proxy in front changes the address; otherwise null. */
  readonly publicUrl: string | null;
  /** Rejects with an HttpError if brokers do not accept the token. */
  readonly checkToken: (token: string) => Promise<void>;
  /** Called if a login fails. */
  readonly refused: (error: HttpError) => void;
  /** Called if the provider fails to revoke a token. */
  readonly notRevoked: (error: HttpError) => void;
}

/** The routes that redirect browsers to the provider and handle their return. */
export function openIdRoutes(services: OpenIdServices): Route[] {
  const { provider, sessions, publicUrl, checkToken, refused, notRevoked } = services;
  // A proxy may serve the console below a path, which it removes from requests.
  const home = publicUrl === null ? '/' : publicUrl.replace(/\/?$/, '/');
  const addressOf = (call: Call, path: string): URL => new URL(`.${path}`, new URL(home, call.request.url));
  return [
    {
      method: 'GET',
      path: loginPath,
      isPublic: true,
      summary: 'Redirects a browser to the OpenID provider, and later to the page `next`',
      query: { next: 'string' },
      handle: withFailurePage(home, refused, async (call) => {
        const returnTo = addressOf(call, returnPath);
        const { state, page } = await sessions.begin(
          safeRedirectTarget(call.text('next') ?? '', addressOf(call, '/')),
          returnTo,
          Caller.current!.owner,
        );
        return redirectTo(page.href, cookie(stateCookie, state, addressOf(call, '/')));
      }),
    },
    {
      method: 'GET',
      path: returnPath,
      isPublic: true,
      summary: 'The redirect URI for the OpenID provider',
      handle: withFailurePage(home, refused, async (call) => {
        const { searchParams } = new URL(call.request.url);
        const { session, next } = await sessions.finish(searchParams, cookieOf(call.request, stateCookie), checkToken);
        return redirectTo(next, cookie(sessionCookie, session, addressOf(call, '/')));
      }),
    },
    {
      method: 'POST',
      path: '/log-out',
      isPublic: true,
      summary: 'Ends the session of a browser; `url` is the page that ends it at the OpenID provider, too',
      handle: async (call) => {
        const hadSession = await sessions.end(cookieOf(call.request, sessionCookie) ?? '').catch((error: unknown) => {
          if (!(error instanceof HttpError)) throw error;
          notRevoked(error);
          return true;
        });
        const page = hadSession ? await provider.logOutPage(addressOf(call, '/')) : null;
        return { url: page?.href ?? null };
      },
    },
  ];
}

/** The `Authorization` header for a browser's session, or null without one. */
export async function authorizationOfSession(request: Request, sessions: OpenIdSessions): Promise<string | null> {
  const token = await sessions.tokenOf(cookieOf(request, sessionCookie) ?? '');
  return token === null ? null : `Bearer ${token}`;
}

/** Restricts a redirect target to this console. */
function safeRedirectTarget(next: string, base: URL): string {
  const page = URL.parse(next, base.href);
  const path = page?.origin === base.origin ? `${page.pathname}${page.search}${page.hash}` : '';
  // A normalized path can start with two slashes, which browsers interpret as a host (RFC 9700, 4.11).
  const isOwn = /^\/(?![/\\])/.test(path) && path.startsWith(base.pathname);
  return isOwn && path.length <= maxNextLength ? path : base.pathname;
}

function redirectTo(address: string, setCookie: string): Reply {
  return new Reply(302, null, { Location: address, 'Set-Cookie': setCookie, 'Cache-Control': 'no-store' });
}

/** A session cookie that scripts cannot read and cross-site forms do not send. */
function cookie(name: string, value: string, { protocol, pathname }: URL): string {
  return `${name}=${value}; Path=${pathname}; HttpOnly; SameSite=Lax${protocol === 'https:' ? '; Secure' : ''}`;
}

function cookieOf({ headers }: Request, name: string): string | undefined {
  for (const pair of (headers.get('cookie') ?? '').split(';')) {
    const at = pair.indexOf('=');
    if (pair.slice(0, at).trim() === name) return pair.slice(at + 1).trim();
  }
  return undefined;
}
