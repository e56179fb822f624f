/** While any topic has `flush.messages=1`, so have the topics that its records depend on (docs/decisions/0068). */
import { isFeatureTopic } from '../base/feature-topics.ts';
import { configResourceType } from './config/codes.ts';
import { ownValue } from './config/topic-config.ts';
import type { CommittedView } from './image/image-view.ts';
import { isSystemTopic, type ResourceConfigs } from './image/states.ts';

type Overrides = ReadonlyMap<string, string>;

const flushKey = 'flush.messages';

/** The overrides that apply to a topic in a cluster with durable topics. Its own `flush.messages` takes precedence. */
export function withInheritedDurability(name: string, overrides: Overrides): Overrides {
  const isDependency =
    isSystemTopic(name) || isFeatureTopic(name) || ownValue(overrides, 'errors.deadletterqueue.group.enable') === true;
  return isDependency ? new Map([[flushKey, '1'], ...overrides]) : overrides;
}

/** The topics of the cluster that set `flush.messages=1` themselves, whichever brokers have their replicas. */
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
      if (ownValue(image.configs(type, name), flushKey) === 1n) this.#names.add(name);
      else this.#names.delete(name);
    }
    return this.isEmpty !== wasEmpty;
  }
}
