/** Kerberos through MIT's library, which also reads krb5.conf and keeps the replay cache. */
import { existsSync } from 'node:fs';
import {
  type KerberosAddon,
  type KerberosInputs,
  type KerberosOperation,
  type KerberosOutputs,
  kerberosAddon,
} from '#native/kerberos.ts';
import { Semaphore } from '../base/semaphore.ts';
import { krb5ConfOfJavaOptions } from '../metadata/config/java-options.ts';
import {
  type ContextStep,
  type Kerberos,
  type KerberosCause,
  type KerberosCredentials,
  KerberosError,
  type ServiceKey,
} from '../security/sasl/kerberos.ts';
import { principalHostOf } from './host-names.ts';
import { homeDirectory } from './java-options.ts';

/** Limits per queue and thread. Every running call has its own thread. */
const maxRunningCalls = 4;
const maxWaitingCalls = 4096;
const maxCacheRetries = 3;
/** A peer that keeps rejecting this node must not make it flood the KDC. */
const minReloginMs = 10_000;

/** Separate queues keep KDC calls from delaying a listener's clients, and password logins from delaying a node. */
const queues = {
  local: new Semaphore(() => maxRunningCalls),
  kdc: new Semaphore(() => maxRunningCalls),
  passwords: new Semaphore(() => maxRunningCalls),
};

/** Error codes of MIT's krb5.h, as offsets from the first. Those below 128 are also the codes of RFC 4120. */
const firstErrorCode = -1_765_328_384;
const ticketNotInCache = firstErrorCode + 141;
const commonCauses: Readonly<Record<number, KerberosCause>> = { 32: 'expired', 33: 'clockSkew', 37: 'clockSkew' };
const serverCauses: typeof commonCauses = {
  ...commonCauses,
  31: 'staleServiceKey',
  35: 'otherService',
  44: 'staleServiceKey',
  45: 'staleServiceKey',
};
const clientCauses: typeof commonCauses = {
  ...commonCauses,
  6: 'unknownClient',
  7: 'unknownService',
  24: 'staleClientKey',
  31: 'staleClientKey',
  141: 'noCredentials',
  148: 'clockSkew',
  154: 'noKdc',
  156: 'noKdc',
  181: 'noCredentials',
  195: 'noCredentials',
};
/** Keyed by the major status codes GSS_S_NO_CRED and GSS_S_CREDENTIALS_EXPIRED. */
const generalCauses: typeof commonCauses = { [7 << 16]: 'noCredentials', [11 << 16]: 'expired' };

function addonOrProblem(): KerberosAddon | string {
  const addon = kerberosAddon();
  if (addon === null) return "GSSAPI (Kerberos) needs Millrace's native code, which runs on Linux on x64 and arm64";
  if (addon.loadFailure === '') return addon;
  return `GSSAPI (Kerberos) needs MIT's library: install the package libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (Red Hat, Alpine). ${addon.loadFailure}`;
}

function toKerberosError(operation: KerberosOperation, { major, minor, failure }: KerberosOutputs): KerberosError {
  const causes = operation === 'accept' ? serverCauses : operation.endsWith('wrap') ? {} : clientCauses;
  const cause = causes[minor - firstErrorCode] ?? (causes === clientCauses ? generalCauses[major] : undefined);
  return new KerberosError(failure.toString(), cause);
}

function missesTicket({ major, minor }: KerberosOutputs): boolean {
  return major !== 0 && minor === ticketNotInCache;
}

async function outputsOf(queue: Semaphore, operation: KerberosOperation, inputs: KerberosInputs) {
  const addon = addonOrProblem();
  if (typeof addon === 'string') throw new KerberosError(addon);
  if (queue.waitingCount >= maxWaitingCalls) throw new KerberosError('too many authentications are waiting');
  return queue.run(() => new Promise<KerberosOutputs>((done) => addon.call(operation, inputs, done)));
}

function checked(operation: KerberosOperation, outputs: KerberosOutputs): KerberosOutputs {
  if (outputs.major !== 0) throw toKerberosError(operation, outputs);
  return outputs;
}

async function call(queue: Semaphore, operation: KerberosOperation, inputs: KerberosInputs): Promise<KerberosOutputs> {
  return checked(operation, await outputsOf(queue, operation, inputs));
}

/** Refilling a shared cache first empties it, so a call on another thread can miss a ticket that it has just seen. */
async function initiateFromSharedCache(inputs: KerberosInputs): Promise<KerberosOutputs> {
  for (let retries = 0; ; retries++) {
    const outputs = await outputsOf(queues.kdc, 'initiate', inputs);
    if (retries === maxCacheRetries || !missesTicket(outputs)) return checked('initiate', outputs);
  }
}

type ServiceName = Pick<KerberosInputs, 'service' | 'host'>;

/**
 * The service name that the KDC last accepted, by `name@host`. Its ticket is cached, so it works while the KDC is down.
 */
const knownServices = new Map<string, ServiceName>();
const maxKnownServices = 10_000;

/** Yields the service name that Java would use, and then the one that MIT's rules in krb5.conf produce. */
async function* namesOf(service: string, wasRefused: boolean): AsyncGenerator<ServiceName> {
  const known = knownServices.get(service);
  if (known !== undefined && !wasRefused) yield known;
  const [name = '', host = ''] = service.split('@');
  yield { service: name, host: await principalHostOf(host) };
  yield { service };
}

function failedFor(error: unknown, reason: KerberosCause): error is KerberosError {
  return error instanceof KerberosError && error.reason === reason;
}

/** Without `keyTab`, Java uses the default keytab, or else the user's. Undefined: MIT's default client keytab. */
async function defaultKeytabOf(principal: string): Promise<string | undefined> {
  const ofSystem = (await call(queues.local, 'keytab', {})).message.toString();
  const home = homeDirectory();
  for (const keytab of home === undefined ? [ofSystem] : [ofSystem, `${home}/krb5.keytab`]) {
    if ((await keytabProblem({ principal, keytab })) === null) return keytab;
  }
  return undefined;
}

/** Null if the keytab has the key. */
async function keytabProblem(key: ServiceKey): Promise<string | null> {
  const name = key.keytab === undefined ? 'the default keytab' : `the keytab ${key.keytab}`;
  if (key.keytab !== undefined && !key.keytab.includes(':') && !existsSync(key.keytab)) return `${name} does not exist`;
  return call(queues.local, 'findKey', key).then(
    () => null,
    () => `${name} cannot be read or has no key for ${key.principal}`,
  );
}

const reloginsAtMs = new Map<string, number>();

/**
 * All threads share one cache in memory for each key. The library refills it from the keytab after half of a ticket's
 * lifetime, and uses the old tickets while that fails.
 */
async function initiateWithKeytab({ principal, keytab }: ServiceKey, service: ServiceName, wasRefused: boolean) {
  const inputs = { principal, keytab, ...service, cache: `MEMORY:millrace ${principal} ${keytab ?? ''}` };
  const nowMs = performance.now();
  if (wasRefused && nowMs - (reloginsAtMs.get(inputs.cache) ?? Number.NEGATIVE_INFINITY) >= minReloginMs) {
    reloginsAtMs.set(inputs.cache, nowMs);
    await call(queues.kdc, 'login', inputs);
  }
  try {
    return await initiateFromSharedCache(inputs);
  } catch (error) {
    // For a missing key, the library only says that there is no ticket cache.
    const problem = failedFor(error, 'noCredentials') ? await keytabProblem({ principal, keytab }) : null;
    if (problem !== null) throw new KerberosError(problem, 'noCredentials');
    if (!failedFor(error, 'expired')) throw error;
    // The library would try again only 30 seconds after its last attempt.
    await call(queues.kdc, 'login', inputs);
    return initiateFromSharedCache(inputs);
  }
}

/** The names come from unauthenticated callers, who must not choose which KDC this process connects to. */
async function initiateWithPassword(principal: string, password: string, service: ServiceName): Promise<ContextStep> {
  const realm = (await call(queues.local, 'realm', {})).realm.toString();
  const name = principal.endsWith(`@${realm}`) ? principal.slice(0, -realm.length - 1) : principal;
  if (!/^[^@\\\0]+$/.test(name) || !/^[^\0]+$/.test(password))
    throw new KerberosError(`a password and a principal of the realm ${realm} are needed`);
  return call(queues.passwords, 'initiate', { principal: name, password, ...service });
}

async function initiateAs(
  credentials: KerberosCredentials,
  service: ServiceName,
  wasRefused: boolean,
): Promise<ContextStep> {
  if (credentials.kind === 'password')
    return initiateWithPassword(credentials.principal, credentials.password, service);
  const withKey = async ({ principal, keytab }: ServiceKey) =>
    initiateWithKeytab({ principal, keytab: keytab ?? (await defaultKeytabOf(principal)) }, service, wasRefused);
  if (credentials.kind === 'keytab') return withKey(credentials);
  const { principal, cache, fallback } = credentials;
  const withCache = () => call(queues.kdc, 'initiate', { principal, cache, ...service });
  if (fallback === undefined) return withCache();
  // Only the keytab can replace a cached ticket that a server has rejected.
  if (wasRefused && (await keytabProblem(fallback)) === null) return withKey(fallback);
  return withCache().catch((error: unknown) => {
    if (failedFor(error, 'unknownService')) throw error;
    return withKey(fallback);
  });
}

export const kerberos: Kerberos = {
  problem(key) {
    const addon = addonOrProblem();
    if (typeof addon === 'string') return addon;
    const found = key && addon.callNow('findKey', key);
    return found === undefined || found.major === 0 ? null : `GSSAPI cannot use its keytab: ${found.failure}`;
  },
  async accept(key, token) {
    const { context, message, client, realm } = await call(queues.local, 'accept', { ...key, message: token });
    return { context, message, client: client.toString(), defaultRealm: realm.toString() };
  },
  async initiate(credentials, service, wasRefused = false) {
    let firstError: unknown;
    for await (const name of namesOf(service, wasRefused)) {
      try {
        const step = await initiateAs(credentials, name, wasRefused);
        if (knownServices.size >= maxKnownServices) knownServices.clear();
        knownServices.set(service, name);
        return step;
      } catch (error) {
        if (!failedFor(error, 'unknownService')) throw error;
        firstError ??= error;
      }
    }
    throw firstError;
  },
  wrap: (context, message) => call(queues.local, 'wrap', { context, message }),
  unwrap: (context, message) => call(queues.local, 'unwrap', { context, message }),
};

/** Makes the library read the krb5.conf that `KAFKA_OPTS` names. Only the main thread can change its environment. */
export function useKrb5Conf(javaOptions: string): void {
  const path = krb5ConfOfJavaOptions(javaOptions);
  if (path !== undefined) process.env.KRB5_CONFIG = path;
}
