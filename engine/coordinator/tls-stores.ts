import { type StatWatcher, unwatchFile, watchFile } from 'node:fs';
import type { Logger } from '../base/logger.ts';
import type { TlsMaterial, TlsSettings } from '../base/tls.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import { principalRules } from '../security/principal-mapping.ts';
import { listenerValues, protocolOf, usesTls } from '../security/protocols.ts';
import { textsOf, tlsSettings } from '../security/tls-settings.ts';

export interface TlsStoresOptions {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** Called when a listener's certificates have been renewed. */
  renewed(listener: string, material: TlsMaterial): void;
  /** The time between two checks of the files. */
  readonly checkIntervalMs?: number;
}

const defaultCheckIntervalMs = 5000;

/**
 * The key stores and trust stores of a node's listeners, and of its connections to other nodes. They are read at the
 * start, and again when a file or the dynamic configuration changes.
 */
export class TlsStores {
  readonly materials = new Map<string, TlsMaterial>();
  private readonly options: TlsStoresOptions;
  private readonly listeners: readonly string[];
  private effective: EffectiveBrokerConfig;
  private readonly watched = new Map<string, StatWatcher>();
  /** Stores are read one after the other, so that the last change wins. */
  private reading: Promise<void> = Promise.resolve();
  private isClosed = false;

  constructor(options: TlsStoresOptions) {
    this.options = options;
    const { config } = options;
    const names = [...config.listeners.map(({ listener }) => listener), ...config.controllerListenerNames];
    if (config.isBroker) names.push(config.interBrokerListenerName);
    this.listeners = [...new Set(names)].filter((name) => usesTls(protocolOf(config.protocolMap, name)));
    this.effective = resolveBroker(config, noDynamicConfigs);
  }

  /** Throws ConfigError or KeyStoreError, because a node does not start without its certificates. */
  async load(): Promise<void> {
    for (const listener of this.listeners) this.materials.set(listener, await this.read(listener));
  }

  /** Call this for each committed image. */
  imageChanged(image: Pick<CommittedView, 'configs'>): void {
    if (this.listeners.length === 0) return;
    const clusterWide = image.configs(configResourceType.broker, '');
    const ofBroker = image.configs(configResourceType.broker, String(this.options.config.nodeId));
    const { dynamic } = this.effective;
    // Values are immutable, and replaced when they change.
    if (clusterWide === dynamic.clusterWide && ofBroker === dynamic.ofBroker) return;
    this.effective = resolveBroker(this.options.config, { clusterWide, ofBroker });
    this.reload();
  }

  close(): void {
    this.isClosed = true;
    for (const path of this.watched.keys()) unwatchFile(path);
    this.watched.clear();
  }

  private async read(listener: string): Promise<TlsMaterial> {
    const values = listenerValues(this.effective, listener);
    principalRules(values.text('ssl.principal.mapping.rules'));
    this.watch(tlsSettings(textsOf(values)));
    // Loaded only if a listener uses TLS.
    const { listenerMaterial } = await import('../io/tls/listener-material.ts');
    return listenerMaterial(this.effective, listener, this.materials.get(listener));
  }

  private watch({ keyStore, trustStore }: TlsSettings): void {
    for (const { location } of [keyStore, trustStore]) {
      if (location === null || this.watched.has(location) || this.isClosed) continue;
      const interval = this.options.checkIntervalMs ?? defaultCheckIntervalMs;
      this.watched.set(
        location,
        watchFile(location, { interval, persistent: false }, () => this.reload()),
      );
    }
  }

  private reload(): void {
    for (const listener of this.listeners) this.reading = this.reading.then(() => this.renew(listener));
  }

  private async renew(listener: string): Promise<void> {
    const { logger, renewed } = this.options;
    if (this.isClosed) return;
    try {
      const material = await this.read(listener);
      const before = this.materials.get(listener);
      if (JSON.stringify(material) === JSON.stringify(before) || this.isClosed) return;
      this.materials.set(listener, material);
      renewed(listener, material);
      logger.info({ listener }, 'new connections use new certificates');
    } catch (error) {
      const reason = (error as Error).message;
      logger.error({ listener, reason }, 'the new certificates cannot be used; the old ones stay in use');
    }
  }
}
