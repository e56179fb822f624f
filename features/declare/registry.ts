import { unescape as decoded } from 'node:querystring';
import { CommandError } from '../common/command-error.ts';

const timeoutMs = 60_000;

/** A client of a schema registry: Millrace's or Confluent's. */
export class Registry {
  /** The URL without credentials. */
  private readonly address: string;
  private readonly headers: Record<string, string> = { 'content-type': 'application/vnd.schemaregistry.v1+json' };
  private readonly fallbackLogin: string | undefined;

  /** `fallbackLogin` is NAME:PASSWORD, for a registry that demands credentials which the URL lacks. Throws CommandError. */
  constructor(url: string, fallbackLogin?: string) {
    this.fallbackLogin = fallbackLogin;
    const parsed = URL.parse(url);
    if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
      throw new CommandError('--registry must be an address such as http://127.0.0.1:8081');
    }
    this.address = `${parsed.origin}${parsed.pathname.replace(/\/+$/, '')}`;
    if (parsed.username !== '') this.useLogin(`${decoded(parsed.username)}:${decoded(parsed.password)}`);
  }

  private useLogin(pair: string): void {
    this.headers.authorization = `Basic ${Buffer.from(pair).toString('base64')}`;
  }

  /** Returns undefined if the subject or schema does not exist. Throws CommandError. */
  async find<T>(method: string, path: string, body?: object): Promise<T | undefined> {
    const { status, response } = await this.exchange(method, path, body);
    return status === 404 && typeof response?.error_code === 'number' && response.error_code > 40_400
      ? undefined
      : this.requireSuccess<T>(path, status, response);
  }

  /** Throws CommandError. */
  async call<T>(method: string, path: string, body?: object): Promise<T> {
    const { status, response } = await this.exchange(method, path, body);
    return this.requireSuccess<T>(path, status, response);
  }

  private requireSuccess<T>(path: string, status: number, response: Response): T {
    if (status === 200) return response as T;
    throw new CommandError(`${this.address}${path}: ${response?.message ?? 'refused'} (status ${status})`);
  }

  private async exchange(method: string, path: string, body?: object): Promise<{ status: number; response: Response }> {
    try {
      const login = 'authorization' in this.headers ? undefined : this.fallbackLogin;
      const response = await fetch(`${this.address}${path}`, {
        method,
        headers: this.headers,
        body: body === undefined ? null : JSON.stringify(body),
        signal: AbortSignal.timeout(timeoutMs),
      });
      // Another registry on the same host, such as Confluent's during a migration, has a realm of its own.
      const asksForKafkaUser = response.headers.get('www-authenticate') === 'Basic realm="Kafka"';
      if (response.status === 401 && asksForKafkaUser && login !== undefined) {
        await response.body?.cancel();
        this.useLogin(login);
        return this.exchange(method, path, body);
      }
      const isJson = response.headers.get('content-type')?.includes('json') === true;
      if (!isJson) throw new Error(`its response has status ${response.status} and is not JSON`);
      return { status: response.status, response: (await response.json()) as Response };
    } catch (error) {
      const { message } = ((error as Error).cause ?? error) as Error;
      throw new CommandError(`no schema registry responds at ${this.address}: ${message}`);
    }
  }
}

type Response = { readonly error_code?: number; readonly message?: string } | null;
