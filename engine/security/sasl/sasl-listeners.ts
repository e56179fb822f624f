import type { Digests } from '../../base/digests.ts';
import type { ConfiguredEndpoint } from '../../metadata/config/listeners.ts';
import type { EffectiveBrokerConfig } from '../../metadata/config/resolve.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import { listenerValues, usesSasl } from '../protocols.ts';
import type { SaslServer, UsedCredential } from './exchange.ts';
import { GssapiServer } from './gssapi.ts';
import { JaasError, parseJaas } from './jaas.ts';
import type { Kerberos, ServiceKey } from './kerberos.ts';
import { kerberosRulesError, kerberosRulesKey, shortNamer } from './kerberos-names.ts';
import { kerberosOptions, serviceKeyOf } from './kerberos-settings.ts';
import { mechanismNames, scramMechanism } from './mechanisms.ts';
import { oauthOverPlainServer } from './oauth-over-plain.ts';
import { OauthServer, type TokenChecker } from './oauth-server.ts';
import { isOauthOverPlain, oauthSettings, type ValidatorSettings } from './oauth-settings.ts';
import { plainChecker, plainServer, plainUsers } from './plain.ts';
import { ScramServer, type ScramUsers } from './scram-server.ts';

/** The parts of the configuration that mechanisms need. */
export type SaslConfig = Pick<EffectiveBrokerConfig, 'fixed' | 'dynamic' | 'values' | 'protocolMap'>;

export interface SaslListenersOptions {
  readonly digests: Digests;
  readonly users: ScramUsers;
  readonly tokenChecker: (settings: ValidatorSettings) => TokenChecker;
  readonly kerberos: Kerberos;
  /** Returns the same object as long as nothing has changed. */
  readonly config: () => SaslConfig;
}

/** How clients authenticate on one listener. */
export interface SaslListener {
  /** Names of the mechanisms that clients may use. */
  readonly mechanisms: readonly string[];
  /** Undefined if the mechanism is not enabled. */
  start(mechanism: string): SaslServer | undefined;
  /** `connections.max.reauth.ms`; 0: sessions last as long as connections. */
  maxSessionMs(mechanism: string): number;
  /** `connection.failed.authentication.delay.ms` */
  readonly failureDelayMs: number;
  /** `millrace.sasl.revocation.delay.ms`; negative: sessions outlast their credentials. */
  readonly revocationDelayMs: number;
  /** Whether a client could still authenticate with this credential. */
  isCurrent(mechanism: string, used: UsedCredential): boolean;
}

interface Mechanism {
  readonly start: () => SaslServer;
  readonly isCurrent?: (used: UsedCredential) => boolean;
  readonly maxSessionMs: number;
}

/** Each listener's mechanisms, which are rebuilt when the configuration changes. */
export class SaslListeners {
  private readonly options: SaslListenersOptions;
  private config: SaslConfig | null = null;
  private readonly listeners = new Map<string, SaslListener>();
  /** Checkers cache the provider's keys, so they are kept when only other settings change. */
  private readonly checkers = new Map<string, TokenChecker>();

  constructor(options: SaslListenersOptions) {
    this.options = options;
  }

  /** Sets up the mechanisms of these listeners ahead of their first clients. */
  prepare(endpoints: readonly ConfiguredEndpoint[]): void {
    for (const { listener, securityProtocol } of endpoints) if (usesSasl(securityProtocol)) this.of(listener);
  }

  of(listenerName: string): SaslListener {
    const config = this.options.config();
    if (config !== this.config) this.listeners.clear();
    this.config = config;
    const known = this.listeners.get(listenerName);
    if (known !== undefined) return known;
    const made = this.make(config, listenerName);
    this.listeners.set(listenerName, made);
    return made;
  }

  private make(config: SaslConfig, listenerName: string): SaslListener {
    const own = listenerValues(config, listenerName);
    const enabled = new Map<string, Mechanism>();
    for (const name of own.list('sasl.enabled.mechanisms')) {
      const values = listenerValues(config, listenerName, name);
      const mechanism = this.mechanismOf(name, values);
      if (mechanism !== undefined)
        enabled.set(name, { ...mechanism, maxSessionMs: values.number('connections.max.reauth.ms') });
    }
    return {
      mechanisms: [...enabled.keys()],
      start: (name) => enabled.get(name)?.start(),
      maxSessionMs: (name) => enabled.get(name)?.maxSessionMs ?? 0,
      failureDelayMs: own.number('connection.failed.authentication.delay.ms'),
      revocationDelayMs: config.values.number('millrace.sasl.revocation.delay.ms'),
      isCurrent: (name, used) => enabled.get(name)?.isCurrent?.(used) ?? false,
    };
  }

  /**
   * Undefined if the settings are wrong. A node does not start with such settings, but a dynamic change may bring them.
   */
  private mechanismOf(name: string, values: ConfigValues): Omit<Mechanism, 'maxSessionMs'> | undefined {
    const { digests, users, kerberos } = this.options;
    const scram = scramMechanism(name);
    if (scram !== undefined)
      return { start: () => new ScramServer(scram, users, digests), isCurrent: (used) => users.isCurrent(scram, used) };
    if (saslProblem(name, values) !== null) return undefined;
    if (name === 'GSSAPI') {
      const key = serviceKeyIn(values);
      const shortName = shortNamer(values.list(kerberosRulesKey));
      return { start: () => new GssapiServer(kerberos, key, shortName) };
    }
    if (name === 'PLAIN' && !isOauthOverPlain(values)) {
      const known = plainUsers(parseJaas(values.text('sasl.jaas.config')));
      return { start: () => plainServer(known, digests), isCurrent: plainChecker(known, digests) };
    }
    const settings = oauthSettings(values);
    if (typeof settings === 'string') return undefined;
    const checker = this.checkerFor(settings);
    return { start: () => (name === 'PLAIN' ? oauthOverPlainServer(checker) : new OauthServer(checker)) };
  }

  private checkerFor(settings: ValidatorSettings): TokenChecker {
    const key = JSON.stringify(settings);
    const known = this.checkers.get(key);
    if (known !== undefined) return known;
    const made = this.options.tokenChecker(settings);
    this.checkers.set(key, made);
    made.prepare?.();
    return made;
  }
}

/** Everything that keeps a SASL listener from working, one sentence for each problem. It reads the keytab. */
export function saslProblems(config: SaslConfig, listenerName: string, kerberos: Kerberos): string[] {
  const enabled = listenerValues(config, listenerName).list('sasl.enabled.mechanisms');
  if (enabled.length === 0) return [`listener ${listenerName} has no SASL mechanism: set sasl.enabled.mechanisms`];
  return enabled
    .map((name) => {
      const values = listenerValues(config, listenerName, name);
      return saslProblem(name, values) ?? (name === 'GSSAPI' ? kerberos.problem(serviceKeyIn(values)) : null);
    })
    .filter((problem) => problem !== null)
    .map((problem) => `listener ${listenerName}: ${problem}`);
}

function saslProblem(name: string, values: ConfigValues): string | null {
  if (name === 'GSSAPI') return gssapiProblem(values);
  if (!mechanismNames.includes(name)) {
    return `${name} is not a supported SASL mechanism; this release supports ${mechanismNames.join(', ')}`;
  }
  if (name === 'PLAIN' && !isOauthOverPlain(values)) return plainProblem(values);
  if (name !== 'OAUTHBEARER' && name !== 'PLAIN') return null;
  const settings = oauthSettings(values);
  return typeof settings === 'string' ? settings : null;
}

function serviceKeyIn(values: ConfigValues): ServiceKey {
  return serviceKeyOf(kerberosOptions(values.textOrNull('sasl.jaas.config')));
}

function gssapiProblem(values: ConfigValues): string | null {
  try {
    serviceKeyIn(values);
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    return `${error.message}: set listener.name.NAME.gssapi.sasl.jaas.config, or other sasl.enabled.mechanisms`;
  }
  return kerberosRulesError(values.list(kerberosRulesKey));
}

function plainProblem(values: ConfigValues): string | null {
  const text = values.textOrNull('sasl.jaas.config');
  const key = 'listener.name.NAME.plain.sasl.jaas.config';
  if (text === null) return `PLAIN needs the names and passwords of its users: set ${key}`;
  try {
    parseJaas(text);
    return null;
  } catch (error) {
    if (error instanceof JaasError) return `${key} cannot be read: ${error.message}`;
    throw error;
  }
}
