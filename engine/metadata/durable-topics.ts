/** While any topic is durable by its own configs, so are the topics that its records depend on (docs/decisions/0068). */
import { isFeatureTopic } from '../base/feature-topics.ts';
import { configResourceType } from './config/codes.ts';
import { ownValue } from './config/topic-config.ts';
import type { CommittedView } from './image/image-view.ts';
import { isSystemTopic, type ResourceConfigs } from './image/states.ts';

type Overrides = ReadonlyMap<string, string>;

const flushKey = 'flush.messages';
const cachingKey = 'millrace.write.caching';

/** The overrides that apply to a topic in a cluster with durable topics. Its own setting of either key takes precedence. */
export function withInheritedDurability(name: string, overrides: Overrides): Overrides {
  const isDependency =
    isSystemTopic(name) || isFeatureTopic(name) || ownValue(overrides, 'errors.deadletterqueue.group.enable') === true;
  return isDependency && !overrides.has(flushKey) ? new Map([[cachingKey, 'false'], ...overrides]) : overrides;
}

/** The topics of the cluster that make themselves durable, whichever brokers have their replicas. */
export class DurableTopics {
  readonly #names = new Set<string>();

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  /** Reads the configs of these resources again. Returns whether `isEmpty` has changed. */
  update(image: CommittedView, resources: Iterable<Pick<ResourceConfigs, 'type' | 'name'>>): boolean {
    const wasEmpty = this.isEmpty;
    for (const { type, name } of resources) {
      if (type !== configResourceType.topic) continue;
      const configs = image.configs(type, name);
      if (ownValue(configs, flushKey) === 1n || ownValue(configs, cachingKey) === false) this.#names.add(name);
      else this.#names.delete(name);
    }
    return this.isEmpty !== wasEmpty;
  }
}
