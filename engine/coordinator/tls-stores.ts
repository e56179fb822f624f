import { type StatWatcher, unwatchFile, watchFile } from 'node:fs';
import type { Logger } from '../base/logger.ts';
import type { CertificateExpiry, StoreWarning, TlsMaterial, TlsSettings } from '../base/tls.ts';
import { systemClock } from '../io/clock.ts';
import { maxStoreRetryMs, NotValidYet } from '../io/tls/store-error.ts';
import type { Problem } from '../io/tls/usability.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import { principalRules } from '../security/principal-mapping.ts';
import { httpListener, listenerValues, protocolOf, usesTls } from '../security/protocols.ts';
import { httpsTexts, type TextOf, textsOf, tlsSettings } from '../security/tls-settings.ts';
import { ExpiryLog } from './expiry-log.ts';
import { outboundStores } from './outbound-stores.ts';

export interface TlsStoresOptions {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** Called when a listener's certificates have been renewed. */
  renewed(listener: string, material: TlsMaterial): void;
  /** Called with all certificates in use and all warnings, at the start and whenever they may have changed. */
  dated?(certificates: readonly CertificateExpiry[], warnings: readonly StoreWarning[]): void;
  /** The time between two checks of the files. */
  readonly checkIntervalMs?: number;
}

const defaultCheckIntervalMs = 5000;
const crlKey = 'millrace.ssl.crl.location';
const expiryCheckMs = 60_000;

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
  /** What other parts of the node use, which read the same files by the same rules. `settings` is in JSON. */
  private readonly others = new Map<string, { readonly settings: string; readonly material: TlsMaterial }>();
  /** Why the last reading of its stores failed, by listener or other user. */
  private readonly rejections = new Map<string, string>();
  private loggedProblems = new Set<string>();
  /** When the rejected stores of a listener or other user become valid. */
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
    const stores = this.otherStores();
    if (this.listeners.length + stores.size === 0 && this.expiryTimer === undefined) return;
    const { certificateDates } = await import('../io/tls/certificate-dates.ts');
    const { listenerCircumstances } = await import('../io/tls/listener-material.ts');
    const { materialProblems } = await import('../io/tls/usability.ts');
    for (const user of this.rejections.keys())
      if (!stores.has(user) && !this.listeners.includes(user)) this.rejections.delete(user);
    for (const user of this.others.keys()) if (!stores.has(user)) this.others.delete(user);
    for (const [user, textOf] of stores) await this.readOther(user, textOf);
    if (this.isClosed) return;
    const inUse = new Map(this.materials);
    for (const [user, { material }] of this.others) inUse.set(user, material);
    const problems = [...inUse].flatMap(([user, material]) => {
      const circumstances = this.others.has(user)
        ? { nowMs: Date.now(), isNative: false }
        : listenerCircumstances(material);
      return materialProblems(material, circumstances).map((problem) => ({ ...problem, user }));
    });
    const rejections = Array.from(this.rejections, ([user, text]) => ({ user, text }));
    const warnings = new Set([
      ...byText(problems, (text, users) => `${text} (${users})`),
      ...byText(
        rejections.filter(({ user }) => !inUse.has(user)),
        (text, users) => `the certificates of ${users} cannot be read: ${text}`,
      ),
      ...this.idleLists(inUse),
    ]);
    for (const warning of warnings.difference(this.loggedProblems)) this.options.logger.warn({}, warning);
    this.loggedProblems = warnings;
    this.reloadWhenValid(problems);
    const rejected = byText(
      rejections.filter(({ user }) => inUse.has(user)),
      (text, users) => `the new certificates of ${users} cannot be used: ${text}`,
    );
    const certificates = certificateDates(inUse);
    this.options.dated?.(certificates, [
      ...rejected.map((text) => ({ text, isRejection: true })),
      ...Array.from(warnings, (text) => ({ text, isRejection: false })),
    ]);
    this.expiryLog.check(certificates);
    clearInterval(this.expiryTimer);
    this.expiryTimer = setInterval(() => this.expiryLog.check(certificates), expiryCheckMs).unref();
  }

  private async readOther(user: string, textOf: TextOf): Promise<void> {
    const { loadMaterial } = await import('../io/tls/load-material.ts');
    const { renewal } = await import('../io/tls/renewal.ts');
    try {
      const wanted = tlsSettings(textOf, user === httpListener ? 'server' : 'client');
      this.watch(wanted);
      const [settings, before] = [JSON.stringify(wanted), this.others.get(user)];
      const { material, rejection } =
        before?.settings === settings
          ? await renewal(before.material, wanted)
          : { material: await loadMaterial(wanted), rejection: null };
      this.others.set(user, { settings, material });
      if (rejection !== null) throw rejection;
      this.rejections.delete(user);
    } catch (error) {
      const reason = this.reject(user, error);
      this.options.logger.warn({ user, reason }, 'certificates cannot be used');
    }
  }

  /** Returns the reason. */
  private reject(user: string, error: unknown): string {
    const reason = (error as Error).message;
    this.rejections.set(user, reason);
    if (error instanceof NotValidYet) this.validFromMs.set(user, error.untilMs);
    return reason;
  }

  private idleLists(inUse: ReadonlyMap<string, TlsMaterial>): string[] {
    const hasLists = inUse.values().some(({ crls }) => crls !== undefined);
    const isSet = this.listeners.some((name) => listenerValues(this.effective, name).textOrNull(crlKey));
    return isSet && !hasLists ? [`${crlKey} has no effect, because no listener asks for client certificates`] : [];
  }

  /** No file changes when a store or list that is dated ahead becomes valid, or when the one in use expires. */
  private reloadWhenValid(problems: readonly Problem[]): void {
    clearTimeout(this.retryTimer);
    const ends = [...problems.flatMap(({ untilMs }) => untilMs ?? []), ...this.validFromMs.values()];
    if (ends.length + this.rejections.size === 0) return;
    const waitMs = Math.min(Math.min(...ends) - Date.now(), maxStoreRetryMs);
    this.retryTimer = setTimeout(() => this.reload(), Math.max(waitMs, 1)).unref();
  }

  /** The `ssl.` settings of the gateway, OAuth and mirrors, which read their stores themselves. */
  private otherStores(): Map<string, (key: string) => string | null> {
    const stores = new Map<string, (key: string) => string | null>();
    if (this.servesHttps) stores.set(httpListener, httpsTexts(resolveBroker(this.options.config, noDynamicConfigs)));
    for (const [user, options] of outboundStores(this.effective, this.allListeners))
      stores.set(user, (key) => options[key] ?? null);
    return stores;
  }

  private async renew(listener: string): Promise<void> {
    const { logger, renewed } = this.options;
    if (this.isClosed) return;
    const { contentOf } = await import('../io/tls/renewal.ts');
    const before = this.materials.get(listener);
    try {
      const material = await this.read(listener);
      this.rejections.delete(listener);
      if (contentOf(material) === contentOf(before) || this.isClosed) return;
      this.materials.set(listener, material);
      renewed(listener, material);
      logger.info({ listener }, 'new connections use new certificates');
    } catch (error) {
      const reason = this.reject(listener, error);
      logger.error({ listener, reason }, 'the new certificates cannot be used; the old ones stay in use');
      if (before?.crls !== undefined) await this.renewLists(listener, before);
    }
  }

  /** Otherwise a rejected keystore would admit revoked clients, and lock out all others when the old list expires. */
  private async renewLists(listener: string, before: TlsMaterial): Promise<void> {
    const { listenerCircumstances } = await import('../io/tls/listener-material.ts');
    const { withCurrentLists } = await import('../io/tls/renewal.ts');
    const location = listenerValues(this.effective, listener).textOrNull(crlKey) ?? undefined;
    const material = await withCurrentLists(before, location, listenerCircumstances(before).isNative);
    if (material === before || this.isClosed) return;
    this.materials.set(listener, material);
    this.options.renewed(listener, material);
    this.options.logger.info({ listener }, 'new connections are checked against new revocation lists');
  }
}

/** One sentence for each text, because listeners usually share their stores. */
function byText(
  all: readonly { readonly user: string; readonly text: string }[],
  sentence: (text: string, users: string) => string,
): string[] {
  return Array.from(
    Map.groupBy(all, ({ text }) => text),
    ([text, uses]) => sentence(text, [...new Set(uses.map(({ user }) => user))].join(', ')),
  );
}
