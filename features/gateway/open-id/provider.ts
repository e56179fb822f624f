import { decodeJwt, errors } from 'jose';
import type { ClientAuth, Configuration } from 'openid-client';
import { HttpError } from '../../common/http-error.ts';

export interface OpenIdSettings {
  readonly issuer: string;
  readonly clientId: string;
  /** Null for a public client. */
  readonly clientSecret: string | null;
  readonly scope: string;
}

/** The values that bind the provider's response to the browser that started the login. */
export interface LoginChecks {
  readonly state: string;
  readonly nonce: string;
  /** The PKCE code verifier. */
  readonly verifier: string;
}

export interface OpenIdTokens {
  /** The token that brokers check. */
  readonly token: string;
  readonly endsAtMs: number;
  /** If null, the browser must log in again when the token expires. */
  readonly refreshToken: string | null;
}

const responseSeconds = 10;
/** The assumed lifetime of a token without an expiry. Brokers may still reject it earlier. */
const usualLifeMs = 5 * 60_000;

/** An OpenID Connect provider. All methods reject with an HttpError if the provider fails. */
export class OpenIdProvider {
  private readonly settings: OpenIdSettings;
  /** Whether the secret goes in the body instead of a Basic header; undefined until it was first sent. */
  private isSecretInBody: boolean | undefined;
  private configuration: Promise<Configuration> | null = null;

  constructor(settings: OpenIdSettings) {
    this.settings = settings;
  }

  async newChecks(): Promise<LoginChecks> {
    const { randomNonce, randomPKCECodeVerifier, randomState } = await loadClient();
    return { state: randomState(), nonce: randomNonce(), verifier: randomPKCECodeVerifier() };
  }

  /** The authorization URL, which redirects back to `returnTo`. */
  async loginPage({ state, nonce, verifier }: LoginChecks, returnTo: URL): Promise<URL> {
    const { buildAuthorizationUrl, calculatePKCECodeChallenge } = await loadClient();
    return buildAuthorizationUrl(await this.getConfiguration(), {
      redirect_uri: returnTo.href,
      scope: this.settings.scope,
      state,
      nonce,
      code_challenge: await calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
    });
  }

  /** @param response the callback URL. */
  async tokensFor(response: URL, { state, nonce, verifier }: LoginChecks): Promise<OpenIdTokens> {
    const { authorizationCodeGrant } = await loadClient();
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier, idTokenExpected: true };
    const configuration = await this.getConfiguration();
    return tokensIn(await this.withClientAuth(() => authorizationCodeGrant(configuration, response, checks)));
  }

  async renewed(refreshToken: string): Promise<OpenIdTokens> {
    const { refreshTokenGrant } = await loadClient();
    const configuration = await this.getConfiguration();
    const response = await this.withClientAuth(() => refreshTokenGrant(configuration, refreshToken));
    return tokensIn({ refresh_token: refreshToken, ...response });
  }

  /** Does nothing if the provider has no revocation endpoint (RFC 7009). */
  async revoke(refreshToken: string): Promise<void> {
    const { tokenRevocation } = await loadClient();
    const configuration = await this.getConfiguration();
    if (configuration.serverMetadata().revocation_endpoint === undefined) return;
    await this.withClientAuth(() => tokenRevocation(configuration, refreshToken, { token_type_hint: 'refresh_token' }));
  }

  /** The provider's end-session URL, or null if it has none. */
  async logOutPage(returnTo: URL): Promise<URL | null> {
    const { buildEndSessionUrl } = await loadClient();
    const configuration = await this.getConfiguration();
    if (configuration.serverMetadata().end_session_endpoint === undefined) return null;
    return buildEndSessionUrl(configuration, { post_logout_redirect_uri: returnTo.href });
  }

  /** Basic is the default (OpenID Connect Core, 9), unless the provider lists only the other method. */
  private async secretAuth(secret: string): Promise<ClientAuth> {
    const { ClientSecretBasic, ClientSecretPost } = await loadClient();
    return (server, ...request) => {
      this.isSecretInBody ??= server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') === false;
      return (this.isSecretInBody ? ClientSecretPost : ClientSecretBasic)(secret)(server, ...request);
    };
  }

  /** A provider may register each client for one of the two methods, so the other one is tried after a rejection. */
  private async withClientAuth<Response>(request: () => Promise<Response>): Promise<Response> {
    try {
      return await request();
    } catch (error) {
      if (this.isSecretInBody === undefined || !isClientRefused(error)) return throwProviderError(error as Error);
      this.isSecretInBody = !this.isSecretInBody;
      return request().catch(throwProviderError);
    }
  }

  /** Runs discovery once. A failure is retried by the next caller. */
  private getConfiguration(): Promise<Configuration> {
    this.configuration ??= this.discover().catch((error: Error) => {
      this.configuration = null;
      return throwProviderError(error);
    });
    return this.configuration;
  }

  private async discover(): Promise<Configuration> {
    const { allowInsecureRequests, discovery, None } = await loadClient();
    const { issuer, clientId, clientSecret } = this.settings;
    const url = new URL(issuer);
    return discovery(url, clientId, {}, clientSecret === null ? None() : await this.secretAuth(clientSecret), {
      timeout: responseSeconds,
      ...(url.protocol === 'http:' && { execute: [allowInsecureRequests] }),
    });
  }
}

/** Loaded on the first login, because most gateways do not use OpenID. */
const loadClient = (): Promise<typeof import('openid-client')> => import('openid-client');

function isClientRefused(error: unknown): boolean {
  const { error: code, status } = error as { error?: string; status?: number };
  return code === 'invalid_client' || code === 'unauthorized_client' || status === 401;
}

function throwProviderError(error: Error & { cause?: unknown; error?: string; error_description?: string }): never {
  const cause = error.cause instanceof Error ? `: ${error.cause.message}` : '';
  const reason = error.error === undefined ? `${error.message}${cause}` : (error.error_description ?? error.error);
  throw new HttpError(50201, `the login at the OpenID provider failed: ${reason}`);
}

interface TokenResponse {
  readonly access_token: string;
  readonly id_token?: string;
  readonly refresh_token?: string;
  readonly expires_in?: number;
}

/** Brokers validate JWTs. Some providers issue opaque access tokens, but the ID token is always a JWT. */
function tokensIn(response: TokenResponse): OpenIdTokens {
  const { access_token: access, id_token: id, refresh_token: refreshToken = null, expires_in: seconds } = response;
  const ofAccess = expiryOf(access);
  const token = ofAccess === undefined && id !== undefined ? id : access;
  const endsAtMs = expiryOf(token) ?? Date.now() + (seconds === undefined ? usualLifeMs : seconds * 1000);
  return { token, endsAtMs, refreshToken };
}

/** The token's expiry, or undefined if it is not a JWT or has no `exp`. */
function expiryOf(token: string): number | undefined {
  try {
    const { exp } = decodeJwt(token);
    return exp === undefined ? undefined : exp * 1000;
  } catch (error) {
    if (!(error instanceof errors.JWTInvalid)) throw error;
    return undefined;
  }
}
