import type { Logger } from '#engine/base/logger.ts';
import { HttpError } from '../common/http-error.ts';
import type { AccessSettings } from './access-settings.ts';
import type { CallerClients } from './caller-clients.ts';
import { Editors } from './editors.ts';
import type { AccessControl, CompletedRequest } from './http/application.ts';
import { Caller } from './http/caller.ts';
import { isMutating, type Route } from './http/route.ts';
import { anonymous, type Identity, identityIn, userKey } from './identity.ts';
import { OpenIdProvider } from './open-id/provider.ts';
import { authorizationOfSession, openIdRoutes } from './open-id/routes.ts';
import { OpenIdSessions } from './open-id/sessions.ts';
import { errorOf } from './rest/errors.ts';

/** Writes a line of the audit log. */
export type Audit = (facts: object) => void;

/** Any caller can trigger an audit line, so its length is bounded. This leaves room for a topic and a group name. */
const maxAuditedPathLength = 700;
/** The reason for a failed login may quote the query that a browser has sent. */
const maxReasonLength = 500;

export interface AccessControlOptions {
  readonly callers: CallerClients;
  readonly access: AccessSettings;
  readonly audit?: Audit | undefined;
  readonly logger: Logger;
}

/**
 * Authenticates callers and decides who may make changes. Brokers authorize everything else against the caller's
 * principal.
 */
export class GatewayAccessControl implements AccessControl {
  /** For browsers that log in at an OpenID provider. */
  readonly routes: readonly Route[];
  private readonly callers: CallerClients;
  private readonly access: AccessSettings;
  private readonly audit: Audit | undefined;
  private readonly editors: Editors;
  private readonly sessions: OpenIdSessions | null;

  constructor({ callers, access, audit, logger }: AccessControlOptions) {
    this.callers = callers;
    this.access = access;
    this.audit = audit;
    this.editors = new Editors(access.editors);
    const provider = access.openId && new OpenIdProvider(access.openId);
    const logged = (message: string) => (error: HttpError) =>
      logger.warn({ client: Caller.current?.address, reason: error.message.slice(0, maxReasonLength) }, message);
    const notRenewed = logged("the token of a console's session could not be refreshed");
    this.sessions =
      provider &&
      new OpenIdSessions(provider, Date.now, (token) => userKey(`Bearer ${token}`, access.claims), notRenewed);
    this.routes =
      provider === null || this.sessions === null
        ? []
        : openIdRoutes({
            provider,
            sessions: this.sessions,
            publicUrl: access.publicUrl,
            checkToken: (token) => this.checkToken(token),
            refused: logged('a login at the console failed'),
            notRevoked: (error) => logger.warn({ err: error }, 'a refresh token could not be revoked at logout'),
          });
  }

  /** Rejects a token that the brokers do not accept, which would otherwise cause a login redirect loop. */
  private async checkToken(token: string): Promise<void> {
    const caller = new Caller(`Bearer ${token}`, Caller.current?.address);
    try {
      await caller.run(() => this.callers.admit());
    } catch (error) {
      if (!(error instanceof HttpError && error.status === 401)) throw errorOf(error) ?? error;
      throw new HttpError(
        40301,
        `The provider has logged you in, but the brokers do not accept its token (${error.message}). They need a listener with OAUTHBEARER that expects the token's issuer and audience; a broker's log has the reason.`,
      );
    } finally {
      caller.onResponse();
    }
  }

  async authorizationOf(request: Request): Promise<string | null> {
    const header = request.headers.get('authorization');
    return header ?? (this.sessions === null ? null : authorizationOfSession(request, this.sessions));
  }

  async admit(route: Route): Promise<void> {
    if (route.isPublic === true) return;
    await this.callers.admit();
    if (this.callers.mustAuthenticate)
      Caller.current!.user = userKey(Caller.current!.authorization!, this.access.claims);
    if (isMutating(route) && !this.mayChange)
      throw new HttpError(40301, 'you have read-only access: you are not listed in millrace.http.editors');
  }

  async readmit(route: Route, request: Request): Promise<void> {
    if (Caller.current?.authorization !== null && (await this.authorizationOf(request)) === null)
      throw new HttpError(40101, 'the session has ended');
    await this.admit(route);
  }

  /** `Basic` makes a browser prompt for a password. With an OpenID provider, the console redirects there instead. */
  challenge({ headers }: Request): string {
    const isPage = headers.has('sec-fetch-site');
    return `${this.sessions !== null && isPage ? 'Bearer' : 'Basic'} realm="Kafka"`;
  }

  onResponse({ route, request, status }: CompletedRequest): void {
    if (this.audit === undefined || !isMutating(route) || route.isPublic === true) return;
    const { pathname, search } = new URL(request.url);
    // Do not log a name that failed authentication as the principal.
    const name = status === 401 ? null : this.identity.name;
    this.audit({
      principal: `User:${name ?? 'ANONYMOUS'}`,
      host: Caller.current?.address ?? null,
      operation: route.method,
      resource: 'HTTP',
      name: `${pathname}${search}`.slice(0, maxAuditedPathLength),
      allowed: status !== 401 && status !== 403 && Caller.current?.isDenied !== true,
      status,
    });
  }

  /** The caller of the current request, after it was admitted. */
  get identity(): Identity {
    const header = this.callers.mustAuthenticate ? (Caller.current?.authorization ?? null) : null;
    return header === null ? anonymous : identityIn(header, this.access.claims);
  }

  get mayChange(): boolean {
    return this.editors.has(this.identity);
  }

  /** The current caller's logout method, or null without a session. */
  get logsOut(): 'open-id' | 'basic' | null {
    if (this.identity.name === null) return null;
    // Browsers have tokens only from their session.
    const isToken = /^bearer /i.test(Caller.current?.authorization ?? '');
    return this.sessions !== null && isToken ? 'open-id' : 'basic';
  }
}
