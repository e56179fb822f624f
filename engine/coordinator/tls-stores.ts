import { type StatWatcher, unwatchFile, watchFile } from 'node:fs';
import { storeWarnings } from '../base/certificate-expiry.ts';
import type { Logger } from '../base/logger.ts';
import type { CertificateExpiry, TlsMaterial, TlsSettings } from '../base/tls.ts';
import { systemClock } from '../io/clock.ts';
import { NotValidYet } from '../io/tls/store-error.ts';
import type { Problem } from '../io/tls/usability.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import { principalRules } from '../security/principal-mapping.ts';
import { httpListener, listenerValues, protocolOf, usesTls } from '../security/protocols.ts';
import { textsOf, tlsSettings } from '../security/tls-settings.ts';
import { ExpiryLog } from './expiry-log.ts';
import { outboundStores } from './outbound-stores.ts';

export interface TlsStoresOptions {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** Called when a listener's certificates have been renewed. */
  renewed(listener: string, material: TlsMaterial): void;
  /** Called with all certificates in use, at the start and whenever they may have changed. */
  dated?(certificates: readonly CertificateExpiry[]): void;
  /** The time between two checks of the files. */
  readonly checkIntervalMs?: number;
}

const defaultCheckIntervalMs = 5000;
const crlKey = 'millrace.ssl.crl.location';
const expiryCheckMs = 60_000;
/** A timer does not follow a corrected clock, so stores that are not valid yet are read again at least this often. */
const maxRetryMs = 600_000;

/**
 * The key stores and trust stores of a node's listeners, and of its connections to other nodes. They are read at the
 * start, and again when a file or the dynamic configuration changes.
 */
export class TlsStores {
  readonly materials = new Map<string, TlsMaterial>();
  private readonly options: TlsStoresOptions;
  /** The node's configuration as of the last image. */
  effective: EffectiveBrokerConfig;
  private readonly watched = new Map<string, StatWatcher>();
  /** Stores are read one after the other, so that the last change wins. */
  private reading: Promise<void> = Promise.resolve();
  private isClosed = false;
  private readonly servesHttps: boolean;
  /** The last known dates of the stores that other parts of the node read. */
  private readonly otherDates = new Map<string, readonly CertificateExpiry[]>();
  /** Why the last reading of its stores failed, by listener or other user. */
  private readonly rejections = new Map<string, string>();
  /** The problems of the stores in use, by listener or other user. */
  private readonly problems = new Map<string, readonly Problem[]>();
  private loggedProblems = new Set<string>();
  /** When the rejected stores of a listener become valid. */
  private readonly validFromMs = new Map<string, number>();
  private retryTimer: NodeJS.Timeout | undefined;
  private readonly expiryLog: ExpiryLog;
  private expiryTimer: NodeJS.Timeout | undefined;

  constructor(options: TlsStoresOptions) {
    this.options = options;
    const { config } = options;
    this.effective = resolveBroker(config, noDynamicConfigs);
    this.servesHttps = config.isBroker && config.gatewayListeners.some(({ isEncrypted }) => isEncrypted === true);
    this.expiryLog = new ExpiryLog(systemClock, options.logger);
  }

  /** Throws ConfigError or KeyStoreError, because a node does not start without its certificates. */
  async load(): Promise<void> {
    for (const listener of this.listeners) this.materials.set(listener, await this.read(listener));
    await this.checkDates();
  }

  /** Call this for each committed image. */
  imageChanged(image: Pick<CommittedView, 'configs'>): void {
    const clusterWide = image.configs(configResourceType.broker, '');
    const ofBroker = image.configs(configResourceType.broker, String(this.options.config.nodeId));
    const { dynamic } = this.effective;
    // Values are immutable, and replaced when they change.
    if (clusterWide === dynamic.clusterWide && ofBroker === dynamic.ofBroker) return;
    this.effective = resolveBroker(this.options.config, { clusterWide, ofBroker });
    this.reload();
  }

  /** Resolves when all changes so far have been read. */
  get settled(): Promise<void> {
    return this.reading;
  }

  private get listeners(): string[] {
    return this.allListeners.filter((name) => usesTls(protocolOf(this.effective.protocolMap, name)));
  }

  private get allListeners(): string[] {
    const { fixed, brokerListeners } = this.effective;
    const own = [...brokerListeners, ...fixed.controllerListeners].map(({ listener }) => listener);
    const names = [
      ...own,
      ...fixed.controllerListenerNames,
      ...(fixed.isBroker ? [fixed.interBrokerListenerName] : []),
    ];
    return [...new Set(names)];
  }

  close(): void {
    this.isClosed = true;
    clearInterval(this.expiryTimer);
    clearTimeout(this.retryTimer);
    for (const path of this.watched.keys()) unwatchFile(path);
    this.watched.clear();
  }

  private async read(listener: string): Promise<TlsMaterial> {
    const values = listenerValues(this.effective, listener);
    principalRules(values.text('ssl.principal.mapping.rules'));
    this.watch(tlsSettings(textsOf(values)));
    // Loaded only if a listener uses TLS.
    const { listenerMaterial } = await import('../io/tls/listener-material.ts');
    const before = this.materials.get(listener);
    const material = await listenerMaterial(this.effective, listener, before);
    const { warning } = material;
    if (warning !== undefined && warning !== before?.warning) this.options.logger.warn({ listener }, warning);
    return material;
  }

  private watch({ keyStore, trustStore, crlLocation }: TlsSettings): void {
    for (const location of [keyStore.location, trustStore.location, crlLocation ?? null]) {
      if (location === null || this.watched.has(location) || this.isClosed) continue;
      const interval = this.options.checkIntervalMs ?? defaultCheckIntervalMs;
      this.watched.set(
        location,
        watchFile(location, { interval, persistent: false }, () => this.reload()),
      );
    }
  }

  private reload(): void {
    const { listeners } = this;
    this.reading = this.reading.then(() => {
      this.validFromMs.clear();
      for (const listener of this.materials.keys()) if (!listeners.includes(listener)) this.materials.delete(listener);
    });
    for (const listener of listeners) this.reading = this.reading.then(() => this.renew(listener));
    this.reading = this.reading.then(() => this.checkDates());
  }

  private async checkDates(): Promise<void> {
    const others = this.otherStores();
    if (this.listeners.length === 0 && others.size === 0 && this.expiryTimer === undefined) return;
    const { certificateDates } = await import('../io/tls/certificate-dates.ts');
    const { loadMaterial } = await import('../io/tls/load-material.ts');
    const { listenerCircumstances } = await import('../io/tls/listener-material.ts');
    const { materialProblems } = await import('../io/tls/usability.ts');
    this.problems.clear();
    for (const user of this.rejections.keys())
      if (!others.has(user) && !this.listeners.includes(user)) this.rejections.delete(user);
    for (const [listener, material] of this.materials)
      this.problems.set(listener, materialProblems(material, listenerCircumstances(material)));
    for (const user of this.otherDates.keys()) if (!others.has(user)) this.otherDates.delete(user);
    for (const [user, textOf] of others) {
      try {
        const settings = tlsSettings(textOf, user === httpListener ? 'server' : 'client');
        this.watch(settings);
        const material = await loadMaterial(settings);
        this.otherDates.set(user, certificateDates(new Map([[user, material]])));
        this.problems.set(user, materialProblems(material, { nowMs: Date.now(), isNative: false }));
        this.rejections.delete(user);
      } catch (error) {
        const reason = (error as Error).message;
        this.rejections.set(user, reason);
        this.options.logger.warn({ user, reason }, 'the expiry of certificates cannot be checked');
      }
    }
    if (this.isClosed) return;
    const certificates = this.withFindings([
      ...certificateDates(this.materials),
      ...[...this.otherDates.values()].flat(),
    ]);
    const warnings = new Set(storeWarnings(certificates));
    for (const warning of warnings.difference(this.loggedProblems)) this.options.logger.warn({}, warning);
    this.loggedProblems = warnings;
    this.reloadWhenValid();
    this.options.dated?.(certificates);
    this.expiryLog.check(certificates);
    clearInterval(this.expiryTimer);
    this.expiryTimer = setInterval(() => this.expiryLog.check(certificates), expiryCheckMs).unref();
  }

  private withFindings(certificates: readonly CertificateExpiry[]): CertificateExpiry[] {
    const unreported = new Map(this.problems);
    // Findings travel with certificates, so the first one carries those of the stores that could never be read.
    const unread = [...this.rejections].filter(([user]) => !this.materials.has(user) && !this.otherDates.has(user));
    const ofNode = [
      ...unread.map(([user, reason]) => `the certificates of ${user} cannot be read: ${reason}`),
      ...this.idleLists(),
    ];
    return certificates.map((each, index) => {
      const rejection = this.rejections.get(each.listener);
      const own = unreported.get(each.listener)?.map(({ text }) => text) ?? [];
      const problems = index === 0 ? [...own, ...ofNode] : own;
      unreported.delete(each.listener);
      return { ...each, ...(rejection !== undefined && { rejection }), ...(problems.length > 0 && { problems }) };
    });
  }

  private idleLists(): string[] {
    const hasLists = this.materials.values().some(({ crls }) => crls !== undefined) || this.servesHttps;
    const isSet = this.listeners.some((name) => listenerValues(this.effective, name).textOrNull(crlKey));
    return isSet && !hasLists ? [`${crlKey} has no effect, because no listener asks for client certificates`] : [];
  }

  /** No file changes when a store or list that is dated ahead becomes valid. */
  private reloadWhenValid(): void {
    clearTimeout(this.retryTimer);
    const ends = [...this.problems.values()].flat().flatMap(({ untilMs }) => untilMs ?? []);
    const waitMs = Math.min(...ends, ...this.validFromMs.values()) - Date.now();
    if (waitMs === Number.POSITIVE_INFINITY) return;
    this.retryTimer = setTimeout(() => this.reload(), Math.min(Math.max(waitMs, 1), maxRetryMs)).unref();
  }

  /** The `ssl.` settings of the gateway, OAuth and mirrors, which read their stores themselves. */
  private otherStores(): Map<string, (key: string) => string | null> {
    const stores = new Map<string, (key: string) => string | null>();
    if (this.servesHttps)
      stores.set(
        httpListener,
        textsOf(listenerValues(resolveBroker(this.options.config, noDynamicConfigs), httpListener)),
      );
    for (const [user, options] of outboundStores(this.effective, this.allListeners))
      stores.set(user, (key) => options[key] ?? null);
    return stores;
  }

  private async renew(listener: string): Promise<void> {
    const { logger, renewed } = this.options;
    if (this.isClosed) return;
    try {
      const material = await this.read(listener);
      this.rejections.delete(listener);
      const before = this.materials.get(listener);
      if (contentOf(material) === contentOf(before) || this.isClosed) return;
      this.materials.set(listener, material);
      renewed(listener, material);
      logger.info({ listener }, 'new connections use new certificates');
    } catch (error) {
      const reason = (error as Error).message;
      this.rejections.set(listener, reason);
      if (error instanceof NotValidYet) this.validFromMs.set(listener, error.untilMs);
      logger.error({ listener, reason }, 'the new certificates cannot be used; the old ones stay in use');
    }
  }
}

/** The digest of revocation lists stands for their bytes, which may be many megabytes. */
function contentOf(material: TlsMaterial | undefined): string {
  return JSON.stringify({ ...material, crls: material?.crls && { ...material.crls, bytes: null } });
}
