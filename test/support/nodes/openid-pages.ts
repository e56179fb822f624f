import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Claims } from './oauth-provider.ts';

interface OpenIdPagesOptions {
  readonly issuer: () => string;
  /** Returns the claims of the browser's user. */
  readonly person: () => Claims;
  readonly token: (claims: Claims) => Promise<string>;
}

/** The browser-facing endpoints of an OpenID provider. They do not ask for a password. */
export class OpenIdPages {
  private readonly options: OpenIdPagesOptions;
  private readonly nonces = new Map<string, string>();

  constructor(options: OpenIdPagesOptions) {
    this.options = options;
  }

  /** Returns false if the request is not for one of these endpoints. */
  respond(request: IncomingMessage, response: ServerResponse): boolean {
    const issuer = this.options.issuer();
    const { pathname, searchParams } = new URL(request.url ?? '/', issuer);
    if (pathname === '/.well-known/openid-configuration') {
      const endpoints = { authorization_endpoint: `${issuer}/log-in`, token_endpoint: `${issuer}/token` };
      response.end(JSON.stringify({ issuer, ...endpoints, jwks_uri: `${issuer}/keys` }));
      return true;
    }
    if (pathname === '/log-in') {
      this.redirectBack(searchParams, response);
      return true;
    }
    // Clients that authenticate directly send their credentials in a header.
    if (pathname !== '/token' || request.headers.authorization !== undefined) return false;
    this.tokensFor(request).then(
      (tokens) => response.end(JSON.stringify(tokens)),
      (error: Error) => response.destroy(error),
    );
    return true;
  }

  private redirectBack(asked: URLSearchParams, response: ServerResponse): void {
    const code = `code-${this.nonces.size}`;
    this.nonces.set(code, asked.get('nonce') ?? '');
    const back = new URL(asked.get('redirect_uri') ?? '');
    back.search = new URLSearchParams({ code, state: asked.get('state') ?? '' }).toString();
    response.writeHead(302, { location: back.href }).end();
  }

  private async tokensFor(request: IncomingMessage): Promise<object> {
    let text = '';
    for await (const chunk of request.setEncoding('utf8')) text += chunk;
    const form = new URLSearchParams(text);
    const { token } = this.options;
    const person = this.options.person();
    const nonce = this.nonces.get(form.get('code') ?? '');
    return {
      access_token: await token(person),
      id_token: await token({ ...person, audience: form.get('client_id') ?? '', others: { nonce } }),
      refresh_token: 'again',
      token_type: 'bearer',
      expires_in: person.lifetimeSeconds ?? 3600,
    };
  }
}
