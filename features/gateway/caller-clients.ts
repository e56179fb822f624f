import { createHash } from 'node:crypto';
import { type Client, connect } from '#client/client.ts';
import type { Producer } from '#client/producer.ts';
import {
  type CallerConnection,
  type CallerSettings,
  connectCaller,
  credentialsText,
  isAuthenticationFailure,
  unauthorized,
} from './caller-connections.ts';
import { Caller } from './http/caller.ts';
import type { LastingClient } from './rest/v2/consumers.ts';

interface Session {
  readonly key: string;
  readonly connection: Promise<CallerConnection>;
  isAuthenticated: boolean;
  producer: Producer | null;
  /** The number of open requests that use the session. */
  uses: number;
  usedAtMs: number;
  checkedAtMs: number;
  check: Promise<void> | null;
}

export interface SessionLimits {
  /** A session that no request uses for this long is closed. */
  readonly idleMs: number;
  readonly maxSessions: number;
  /** Callers are re-authenticated after this time, in case a password was changed or a token revoked. */
  readonly checkMs: number;
}

const usualLimits: SessionLimits = { idleMs: 10 * 60_000, maxSessions: 200, checkMs: 60_000 };

/** A Kafka client per caller, so that brokers authorize each caller's requests. Clients are cached while in use. */
export class CallerClients implements AsyncDisposable {
  private readonly settings: CallerSettings;
  private readonly limits: SessionLimits;
  private readonly sessions = new Map<string, Session>();
  private readonly sweep: NodeJS.Timeout;

  constructor(settings: CallerSettings, limits: Partial<SessionLimits> = {}) {
    this.settings = settings;
    this.limits = { ...usualLimits, ...limits };
    this.sweep = setInterval(() => this.closeIdle(), this.limits.idleMs / 10);
    this.sweep.unref();
  }

  /** The client for the caller of the current request. Throws HttpError if the caller cannot authenticate. */
  async client(): Promise<Client> {
    return (await this.session().connection).client;
  }

  /** A separate client for the current caller, which outlives its session and token. Throws HttpError. */
  async lastingClient(): Promise<LastingClient> {
    const { settings, clientsOf } = await this.session().connection;
    let { authorization } = currentCaller();
    const authenticate = clientsOf && ((host: string) => clientsOf(authorization)(host));
    return {
      client: await connect({ ...settings, authenticate }),
      address: this.forwardedAddress,
      renew: () => {
        authorization = currentCaller().authorization;
      },
    };
  }

  /** The address by which brokers know the current caller; null if they see only the gateway's. */
  private get forwardedAddress(): string | null {
    return this.settings.forward === undefined ? null : currentCaller().address;
  }

  /** Throws HttpError if callers have to authenticate, and the current one cannot. */
  async admit(): Promise<void> {
    if (!this.mustAuthenticate) return;
    const session = this.session();
    await session.connection;
    if (performance.now() - session.checkedAtMs > this.limits.checkMs) await this.revalidate(session);
  }

  get mustAuthenticate(): boolean {
    return this.settings.mechanisms.length > 0;
  }

  async producer(): Promise<Producer> {
    const session = this.session();
    const { client } = await session.connection;
    session.producer ??= client.producer();
    return session.producer;
  }

  private session(): Session {
    const header = this.mustAuthenticate ? currentCaller().authorization : null;
    // Only a hash is kept, no password.
    const key = createHash('sha256').update(`${this.forwardedAddress} ${header}`).digest('hex');
    const known = this.sessions.get(key);
    if (known !== undefined) return markInUse(known);
    const connection = connectCaller(this.settings, currentCaller()).then(
      (connected) => {
        session.isAuthenticated = true;
        this.closeOldest();
        return connected;
      },
      (error) => {
        if (this.sessions.get(key) === session) this.sessions.delete(key);
        throw isAuthenticationFailure(error) ? unauthorized(`the cluster refuses ${credentialsText(header)}`) : error;
      },
    );
    const nowMs = performance.now();
    const times = { usedAtMs: nowMs, checkedAtMs: nowMs };
    const session: Session = {
      key,
      connection,
      isAuthenticated: false,
      producer: null,
      uses: 0,
      ...times,
      check: null,
    };
    this.sessions.set(key, session);
    return markInUse(session);
  }

  /** Concurrent requests share a check. The session stays valid if no broker responds. */
  private async revalidate(session: Session): Promise<void> {
    session.check ??= connectCaller(this.settings, currentCaller())
      .then(
        ({ client }) => {
          session.checkedAtMs = performance.now();
          return client.close();
        },
        (error: unknown) => {
          if (!isAuthenticationFailure(error)) return;
          this.close(session.key, session);
          throw unauthorized(`the cluster refuses ${credentialsText(currentCaller().authorization)} now`);
        },
      )
      .finally(() => {
        session.check = null;
      });
    await session.check;
  }

  private closeIdle(): void {
    const nowMs = performance.now();
    for (const [key, session] of this.sessions) {
      if (session.uses === 0 && nowMs - session.usedAtMs > this.limits.idleMs) this.close(key, session);
    }
  }

  /**
   * Evicts the oldest idle session if there are too many. Only authenticated sessions count, so failed logins cannot
   * evict others.
   */
  private closeOldest(): void {
    const all = [...this.sessions].filter(([, { isAuthenticated }]) => isAuthenticated);
    if (all.length <= this.limits.maxSessions) return;
    const unused = all.filter(([, { uses }]) => uses === 0);
    const [oldest] = unused.sort(([, a], [, b]) => a.usedAtMs - b.usedAtMs);
    if (oldest !== undefined) this.close(...oldest);
  }

  private async close(key: string, session: Session): Promise<void> {
    this.sessions.delete(key);
    // Errors of the client or the producer were already reported to their callers.
    const [connection] = await Promise.allSettled([session.connection]);
    await Promise.allSettled([session.producer?.close()]);
    if (connection.status === 'fulfilled') await Promise.allSettled([connection.value.client.close()]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.sweep);
    await Promise.all([...this.sessions].map(([key, session]) => this.close(key, session)));
  }
}

/** A session stays open while a request uses it, however long that takes. */
function markInUse(session: Session): Session {
  session.usedAtMs = performance.now();
  const isNew = Caller.current?.uses(session, () => {
    session.uses--;
    session.usedAtMs = performance.now();
  });
  if (isNew === true) session.uses++;
  return session;
}

function currentCaller(): Caller {
  return Caller.current ?? new Caller(null);
}
