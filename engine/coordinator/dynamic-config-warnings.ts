import type { Logger } from '../base/logger.ts';
import { isMirrorConfig } from '../base/mirror.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { hasEffect, keysWithoutLiveEffect, unnamedKeys } from '../metadata/config/effect.ts';
import { noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';

/**
 * Warns about per-broker and cluster-wide dynamic configs that have no effect, are unknown or have ignored values. Each
 * is logged once per value.
 */
export class DynamicConfigWarnings {
  private readonly config: BrokerConfig;
  private readonly logger: Logger;
  private seen = noDynamicConfigs;
  private warned: ReadonlyMap<string, string> = new Map();

  constructor(config: BrokerConfig, logger: Logger) {
    this.config = config;
    this.logger = logger;
  }

  imageChanged(image: Pick<CommittedView, 'configs'>): void {
    const clusterWide = image.configs(configResourceType.broker, '');
    const ofBroker = image.configs(configResourceType.broker, String(this.config.nodeId));
    // Values are immutable, and replaced when they change.
    if (clusterWide === this.seen.clusterWide && ofBroker === this.seen.ofBroker) return;
    this.seen = { clusterWide, ofBroker };
    const passedOver = new Set(resolveBroker(this.config, this.seen).rejected.map(({ key }) => key));
    const isUseful = (name: string): boolean =>
      !passedOver.has(name) && !keysWithoutLiveEffect.has(name) && (hasEffect(name) || unnamedKeys.has(name));
    const useless = new Map([...clusterWide, ...ofBroker].filter(([name]) => !isUseful(name) && !isMirrorConfig(name)));
    const keys = [...useless.keys()].filter((name) => useless.get(name) !== this.warned.get(name)).sort();
    this.warned = useless;
    if (keys.length > 0) this.logger.warn({ keys }, 'a configuration change has no effect on this broker');
  }
}
