/** Whether somebody has set `min.insync.replicas`, or its default applies (docs/decisions/0076). */
import type { ConfiguredMinIsr } from '../../base/min-isr.ts';
import type { SupportedRange } from '../image/states.ts';
import type { BrokerConfig } from './broker-config.ts';
import type { DynamicBrokerConfigs } from './resolve.ts';

export const minIsrKey = 'min.insync.replicas';

/**
 * With eligible leader replicas, a cluster must store a value (KIP-966), so every controller stores 1 if it has no
 * other. That text therefore means that the key is unset. A chosen 1 is stored in another spelling of the same number,
 * which Apache Kafka and earlier releases parse as well.
 */
export const storedMinIsr = { unset: '1', chosenOne: '+1' } as const;

/** The text that the metadata stores for a cluster-wide value that somebody has chosen. */
export function chosenMinIsrText(text: string): string {
  return text === storedMinIsr.unset ? storedMinIsr.chosenOne : text;
}

/** A stored config's value as clients see it. */
export function describedText(name: string, text: string): string {
  return name === minIsrKey && text === storedMinIsr.chosenOne ? '1' : text;
}

/** A broker registers this feature, which is never finalized, if it applies the default where the metadata sets none. */
export const defaultMinIsrFeature = {
  name: 'millrace.default.min.isr',
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
};

const staticMinIsrFeatureName = 'millrace.static.min.isr';
const maxFeatureVersion = 0x7fff;

/**
 * The features with which a broker tells the controllers the value in its file, as the highest version of one that is
 * never finalized. Unlike an extension, a feature is stored by the controllers of Apache Kafka and 0.9.0 too.
 */
export function minIsrFeatures(inFile: ConfiguredMinIsr): SupportedRange[] {
  // With a 1 in its file, a broker never applies the default, and requires no more than any other.
  if (inFile === 1) return [];
  if (inFile === null) return [defaultMinIsrFeature];
  const maxSupportedVersion = Math.min(inFile, maxFeatureVersion);
  return [defaultMinIsrFeature, { name: staticMinIsrFeatureName, minSupportedVersion: 0, maxSupportedVersion }];
}

/** The value in a broker's file if that is above 1, and the broker has registered it. */
export function registeredMinIsr(features: readonly SupportedRange[]): ConfiguredMinIsr {
  return features.find(({ name }) => name === staticMinIsrFeatureName)?.maxSupportedVersion ?? null;
}

/** The value in a node's properties file. */
export function staticMinIsr({ originals, values }: Pick<BrokerConfig, 'originals' | 'values'>): ConfiguredMinIsr {
  return originals.has(minIsrKey) ? values.number(minIsrKey) : null;
}

/**
 * The value for topics that have none of their own. The stored value overrides the file even where it means that the
 * key is unset, because leaders must not differ in their minimum. Only a 1 in the file still counts, as it agrees with it.
 */
export function brokerMinIsr(
  inFile: ConfiguredMinIsr,
  { ofBroker, clusterWide }: DynamicBrokerConfigs,
): ConfiguredMinIsr {
  const own = ofBroker.get(minIsrKey);
  if (own !== undefined) return Number(own);
  const stored = clusterWide.get(minIsrKey);
  if (stored === undefined) return inFile;
  return stored === storedMinIsr.unset && inFile !== 1 ? null : Number(stored);
}
