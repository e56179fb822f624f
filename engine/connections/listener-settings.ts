import type { SecurityProtocol } from '../metadata/config/listeners.ts';
import type { EffectiveBrokerConfig } from '../metadata/config/resolve.ts';
import type { ConnectionSettings } from '../net/connection.ts';
import { type PrincipalRules, principalRules } from '../security/principal-mapping.ts';
import { listenerValues, protocolOf } from '../security/protocols.ts';

/** The settings that all connections of one listener share. */
export interface ListenerSettings extends ConnectionSettings {
  readonly protocol: SecurityProtocol;
  readonly principalRules: PrincipalRules;
  /** The listener's own limits, if they are below the node's. */
  readonly maxConnections?: number | undefined;
  readonly maxConnectionRate?: number | undefined;
}

/** Caches the settings of a node's listeners until the configuration changes. */
export class ListenerSettingsCache {
  private readonly config: () => EffectiveBrokerConfig;
  private cachedConfig: EffectiveBrokerConfig | undefined;
  private readonly cached = new Map<string, ListenerSettings>();

  constructor(config: () => EffectiveBrokerConfig) {
    this.config = config;
  }

  of(listenerName: string): ListenerSettings {
    const config = this.config();
    if (config !== this.cachedConfig) this.cached.clear();
    this.cachedConfig = config;
    const known = this.cached.get(listenerName);
    if (known !== undefined) return known;
    const terms = listenerSettingsOf(config, listenerName);
    this.cached.set(listenerName, terms);
    return terms;
  }
}

function listenerSettingsOf(config: EffectiveBrokerConfig, listenerName: string): ListenerSettings {
  const values = listenerValues(config, listenerName);
  const ownLimit = (key: string) => (values.number(key) < config.values.number(key) ? values.number(key) : undefined);
  return {
    listenerName,
    maxConnections: ownLimit('max.connections'),
    maxConnectionRate: ownLimit('max.connection.creation.rate'),
    protocol: protocolOf(config.protocolMap, listenerName),
    principalRules: principalRules(values.text('ssl.principal.mapping.rules')),
    requestMaxBytes: values.number('socket.request.max.bytes'),
    saslMaxReceiveBytes: values.number('sasl.server.max.receive.size'),
  };
}
