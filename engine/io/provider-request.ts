import { readFile, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { reasonOf } from '../base/failure-log.ts';
import { proxyOfJavaOptions } from '../metadata/config/java-network.ts';
import type { ProviderCredentials } from '../security/sasl/oauth-settings.ts';
import type { SecretSource } from '../security/sasl/strimzi-options.ts';
import { javaOptions } from './java-options.ts';
import { outboundOptions } from './net/host-lookup.ts';
import { providerTls } from './provider-tls.ts';

/** Keys and tokens are short, so longer responses are rejected. */
const maxBytes = 1024 * 1024;
export const providerTimeoutMs = 10_000;
const maxRedirects = 5;
/** Clients that have not authenticated cause these requests, each of which holds a socket. */
const maxRequestsForClients = 256;
let requestsForClients = 0;

export interface ProviderRequest {
  /** The `ssl.` options of the login module. */
  readonly ssl: Readonly<Record<string, string>> | undefined;
  readonly skipsHostName?: boolean | undefined;
  readonly headers: Readonly<Record<string, string>>;
  /** The body of a POST request. */
  readonly form?: URLSearchParams;
}

/**
 * Sends a request to an OAuth provider, and returns the body of its response. It follows redirects only within the
 * URL's origin, because no other is known to be allowed, and uses the proxy of Java's options. Throws an Error that
 * names the cause.
 */
export async function requestFromProvider(url: string, providerRequest: ProviderRequest): Promise<string> {
  const { ssl = {}, skipsHostName, headers, form } = providerRequest;
  const isEncrypted = url.startsWith('https:');
  const { options, problem } = isEncrypted ? await providerTls(ssl) : { options: {}, problem: null };
  // Without its truststore, the request would trust the public CAs.
  if (options === null) throw new Error(problem);
  const { request, Agent } = isEncrypted
    ? process.getBuiltinModule('node:https')
    : process.getBuiltinModule('node:http');
  const proxy = proxyOfJavaOptions(javaOptions(), isEncrypted ? 'https' : 'http', new URL(url).hostname);
  const proxyEnv = { http_proxy: `http://${proxy}`, https_proxy: `http://${proxy}` };
  const signal = AbortSignal.timeout(providerTimeoutMs);
  const common = { 'user-agent': 'millrace', connection: 'close', ...headers };
  const sent =
    form === undefined
      ? { headers: common }
      : { method: 'POST', headers: { ...common, 'content-type': 'application/x-www-form-urlencoded;charset=UTF-8' } };
  // Node does not check the host name of a resumed session, so these sessions must be cached apart from the others.
  const identity = skipsHostName === true && { checkServerIdentity: () => undefined, sessionIdContext: 'any host' };
  const send = (target: URL) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const route = proxy === null ? {} : { agent: new Agent({ proxyEnv }) };
      request(target, { ...outboundOptions, ...options, ...identity, ...sent, ...route, signal }, resolve)
        .on('error', reject)
        .end(form?.toString());
    });
  try {
    let target = new URL(url);
    for (let count = 0; count <= maxRedirects; count++) {
      const response = await send(target);
      const {
        statusCode = 0,
        headers: { location },
      } = response;
      // The other redirects would turn a POST request into a GET request.
      const redirects = form === undefined ? [301, 302, 303, 307, 308] : [307, 308];
      if (location === undefined || !redirects.includes(statusCode)) return await bodyOf(response, url);
      response.destroy();
      const next = new URL(location, target);
      if (next.origin !== target.origin) throw new Error(`${url} redirects to another origin, ${next.origin}`);
      target = next;
    }
    throw new Error(`${url} redirects more than ${maxRedirects} times`);
  } catch (error) {
    const reason = signal.aborted ? `there was no response within ${providerTimeoutMs} ms` : reasonOf(error);
    const notes = [proxy && `through the proxy ${proxy}`, problem].filter((note) => note !== null);
    throw new Error(notes.length === 0 ? reason : `${reason} (${notes.join('; ')})`, { cause: error });
  }
}

/** Like `requestFromProvider`, for a request that a client's authentication causes. */
export async function requestForClient(url: string, request: ProviderRequest): Promise<string> {
  if (requestsForClients >= maxRequestsForClients)
    throw new Error(`${maxRequestsForClients} requests to the provider are in progress already`);
  requestsForClients += 1;
  try {
    return await requestFromProvider(url, request);
  } finally {
    requestsForClients -= 1;
  }
}

/** The header with these credentials; none without any. */
export async function authorizationOf(
  credentials: ProviderCredentials | undefined,
): Promise<{ authorization?: string }> {
  if (credentials === undefined) return {};
  if ('bearer' in credentials) return { authorization: `Bearer ${await secretText(credentials.bearer)}` };
  return { authorization: `Basic ${Buffer.from(`${credentials.id}:${credentials.secret}`).toString('base64')}` };
}

export async function secretText(source: SecretSource): Promise<string> {
  if ('text' in source) return source.text;
  const info = await stat(source.location);
  if (!info.isFile() || info.size > maxBytes) throw new Error(`${source.location} is not a file with a token`);
  // Trimming also removes a byte order mark.
  return (await readFile(source.location, 'utf8')).trim();
}

async function bodyOf(response: IncomingMessage, url: string): Promise<string> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Uint8Array>) {
    bytes += part.length;
    if (bytes > maxBytes) throw new Error(`the response has more than ${maxBytes} bytes`);
    parts.push(part);
  }
  const { statusCode: status = 0 } = response;
  if (status < 200 || status > 299) throw new Error(`${url} responded with status ${status}`);
  return new TextDecoder().decode(Buffer.concat(parts));
}
