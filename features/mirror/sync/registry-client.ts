/** Reads from a schema registry with Confluent's REST API. */
import * as http from 'node:http';
import * as https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { readShape, type Shape, ShapeError } from '#engine/base/json-shapes.ts';
import type { ClientProperties } from '#engine/base/mirror.ts';
import { registryTokenKey, registryUserKey, tlsMaterialOf } from './source-connection.ts';

/** Enough for a list of 200,000 subjects. */
const maxResponseBytes = 16 * 1024 * 1024;
const requestTimeoutMs = 15_000;
/** Hosted registries limit the rate of requests. */
const throttledBackoffsMs = [250, 1000, 2000, 5000];

interface Response {
  readonly status: number;
  readonly text: string;
}

export class RegistryClient implements Disposable {
  private readonly url: URL;
  private readonly agent: http.Agent;
  private readonly headers: Readonly<Record<string, string>>;
  private readonly signal: AbortSignal;

  private constructor(url: URL, agent: http.Agent, properties: ClientProperties, signal: AbortSignal) {
    const [user, token] = [properties[registryUserKey], properties[registryTokenKey]];
    const authorization = user ? `Basic ${Buffer.from(user).toString('base64')}` : token && `Bearer ${token}`;
    this.url = url;
    this.agent = agent;
    this.headers = { accept: 'application/vnd.schemaregistry.v1+json', ...(authorization && { authorization }) };
    this.signal = signal;
  }

  static async open(address: string, properties: ClientProperties, signal: AbortSignal): Promise<RegistryClient> {
    const url = URL.parse(address);
    if (url?.protocol === 'http:')
      return new RegistryClient(url, new http.Agent({ keepAlive: true }), properties, signal);
    if (url?.protocol !== 'https:') throw new Error("the address of the source's registry is not an http or https URL");
    const { key, chain, trusted } = await tlsMaterialOf(properties, 'schema.registry.ssl.');
    const stores = { key: key ?? undefined, cert: chain ?? undefined, ca: trusted?.join('') };
    return new RegistryClient(url, new https.Agent({ keepAlive: true, ...stores }), properties, signal);
  }

  /** Null for status 404. Throws an Error that quotes neither the credentials nor the response. */
  async get<T>(path: string, shape: Shape<T>): Promise<T | null> {
    try {
      let { status, text } = await this.request(path);
      for (const backoffMs of throttledBackoffsMs) {
        if (status !== 429) break;
        await sleep(backoffMs, undefined, { signal: this.signal });
        ({ status, text } = await this.request(path));
      }
      if (status === 404) return null;
      if (status !== 200) throw new Error(`the response has status ${status}`);
      return readShape(shape, JSON.parse(text));
    } catch (error) {
      throw new Error(`GET ${path} failed at the registry ${this.url.origin}: ${reasonOf(error)}`);
    }
  }

  [Symbol.dispose](): void {
    this.agent.destroy();
  }

  /** Follows no redirects, which would send the credentials elsewhere. */
  private async request(path: string): Promise<Response> {
    const { url, agent, headers } = this;
    const timeout = AbortSignal.timeout(requestTimeoutMs);
    const signal = AbortSignal.any([this.signal, timeout]);
    const options = { agent, headers, signal, path: url.pathname.replace(/\/+$/, '') + path };
    try {
      const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
        (url.protocol === 'https:' ? https : http).get(url.origin, options, resolve).on('error', reject);
      });
      const parts: Buffer[] = [];
      let bytes = 0;
      for await (const part of response as AsyncIterable<Buffer>) {
        bytes += part.length;
        if (bytes > maxResponseBytes) throw new Error(`the response has more than ${maxResponseBytes} bytes`);
        parts.push(part);
      }
      return { status: response.statusCode!, text: Buffer.concat(parts).toString() };
    } catch (error) {
      throw timeout.aborted ? new Error(`there was no response within ${requestTimeoutMs} ms`) : error;
    }
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof SyntaxError) return 'the response is not JSON';
  if (error instanceof ShapeError) return `${error.path || 'the response'} ${error.message}`;
  // An AggregateError, for a host with several addresses, has no message.
  return (error as Error).message || String((error as NodeJS.ErrnoException).code);
}
