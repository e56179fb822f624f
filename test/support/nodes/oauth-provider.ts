/**
 * An OAuth and OpenID provider on loopback. It issues tokens for clients' credentials and for browsers, and publishes the
 * keys that sign them.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { OpenIdPages } from './openid-pages.ts';

export interface Claims {
  readonly subject?: string;
  readonly audience?: string;
  readonly issuer?: string;
  readonly lifetimeSeconds?: number;
  readonly others?: Readonly<Record<string, unknown>>;
  /** The index of the signing key. */
  readonly key?: 0 | 1;
  /** Whether the token names its key. */
  readonly namesKey?: boolean;
}

export interface OauthProvider {
  readonly tokenUrl: string;
  readonly keysUrl: string;
  readonly issuer: string;
  readonly audience: string;
  /** How often clients have requested the keys. */
  readonly keyRequests: () => number;
  readonly tokenRequests: () => number;
  /** While this is set, the provider responds to every request with status 503. */
  isOut: boolean;
  /** The claims of people who authenticate with a browser. The provider asks for no password. */
  person: Claims;
  token(claims?: Claims): Promise<string>;
}

/** Clients authenticate with their id and any secret. */
export async function startOauthProvider(t: { after(run: () => void): void }): Promise<OauthProvider> {
  const pairs = await Promise.all([generateKeyPair('RS256'), generateKeyPair('RS256')]);
  const keys = await Promise.all(
    pairs.map(async ({ publicKey }, index) => {
      return { ...(await exportJWK(publicKey)), kid: `k${index + 1}`, alg: 'RS256', use: 'sig' };
    }),
  );
  const audience = 'kafka-cluster';
  let issuer = '';
  let keyRequests = 0;
  let tokenRequests = 0;
  const token = (claims: Claims = {}): Promise<string> => {
    const nowSeconds = Math.floor(Date.now() / 1000);
    const { kid } = keys[claims.key ?? 0]!;
    return new SignJWT({ scope: 'kafka', ...claims.others })
      .setProtectedHeader({ alg: 'RS256', ...(claims.namesKey === false ? {} : { kid }) })
      .setSubject(claims.subject ?? 'alice')
      .setIssuer(claims.issuer ?? issuer)
      .setAudience(claims.audience ?? audience)
      .setIssuedAt(nowSeconds)
      .setExpirationTime(nowSeconds + (claims.lifetimeSeconds ?? 3600))
      .sign(pairs[claims.key ?? 0]!.privateKey);
  };
  const pages = new OpenIdPages({ issuer: () => issuer, person: () => provider.person, token });
  const server = createServer((request, response) => {
    response.setHeader('content-type', 'application/json');
    if (request.url === '/keys') {
      keyRequests++;
      if (provider.isOut) response.statusCode = 503;
      response.end(JSON.stringify({ keys }));
      return;
    }
    if (pages.respond(request, response)) return;
    tokenRequests++;
    if (provider.isOut) {
      response.writeHead(503).end();
      return;
    }
    const [id = ''] = Buffer.from(request.headers.authorization?.replace(/^Basic /, '') ?? '', 'base64')
      .toString()
      .split(':');
    token({ subject: id }).then(
      (made) => response.end(JSON.stringify({ access_token: made, token_type: 'bearer', expires_in: 3600 })),
      (error: Error) => response.destroy(error),
    );
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const home = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  issuer = home;
  const provider: OauthProvider = {
    tokenUrl: `${home}/token`,
    keysUrl: `${home}/keys`,
    issuer,
    audience,
    keyRequests: () => keyRequests,
    tokenRequests: () => tokenRequests,
    isOut: false,
    person: {},
    token,
  };
  return provider;
}
