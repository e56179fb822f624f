import { durationSeconds } from '../../base/java-duration.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import { trim } from '../../metadata/config/types.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { ShareSettings } from '../../share/partition/settings.ts';
import type { ResourceConfigTable } from '../resource-configs.ts';
import type { ShardConfig } from '../shard-config.ts';

/** From this share.version on, all brokers support the record state for pending dead letters (KIP-1191). */
const archivingSince = 2;

type GroupOverrides = ReadonlyMap<string, string>;
const none: GroupOverrides = new Map();

export interface SettingsSources {
  readonly config: ShardConfig;
  readonly resourceConfigs: ResourceConfigTable;
  cluster(): ClusterView;
}

/** The settings of share groups, computed again when one of their sources has changed. */
export class ShareSettingsTable {
  private readonly sources: SettingsSources;
  private cache = new WeakMap<GroupOverrides, ShareSettings>();
  private values: ConfigValues | undefined;
  private features: ClusterView['features'] | undefined;

  constructor(sources: SettingsSources) {
    this.sources = sources;
  }

  of(groupId: string): ShareSettings {
    const { config, resourceConfigs, cluster } = this.sources;
    const { values } = config.effective;
    const { features } = cluster();
    if (values !== this.values || features !== this.features) this.cache = new WeakMap();
    this.values = values;
    this.features = features;
    const own = resourceConfigs.ofType(configResourceType.group).get(groupId) ?? none;
    let settings = this.cache.get(own);
    if (settings === undefined) {
      settings = shareSettings(own, values, features.find(({ name }) => name === 'share.version')?.level ?? 0);
      this.cache.set(own, settings);
    }
    return settings;
  }
}

/** A group's own values are limited to the broker's range, which may have changed since they were set. */
function shareSettings(own: GroupOverrides, broker: ConfigValues, shareVersion: number): ShareSettings {
  const limited = (name: string, ofBroker: string, min: string, max: string): number => {
    const text = own.get(name);
    if (text === undefined) return broker.number(ofBroker);
    return Math.min(Math.max(Number(text), broker.number(min)), broker.number(max));
  };
  const textOf = (name: string): string | undefined => own.get(name)?.trim();
  const backoffMs = Number(own.get('millrace.share.retry.backoff.ms') ?? 0);
  return {
    lockMs: limited(
      'share.record.lock.duration.ms',
      'group.share.record.lock.duration.ms',
      'group.share.min.record.lock.duration.ms',
      'group.share.max.record.lock.duration.ms',
    ),
    deliveryLimit: limited(
      'share.delivery.count.limit',
      'group.share.delivery.count.limit',
      'group.share.min.delivery.count.limit',
      'group.share.max.delivery.count.limit',
    ),
    maxLocks: limited(
      'share.partition.max.record.locks',
      'group.share.partition.max.record.locks',
      'group.share.min.partition.max.record.locks',
      'group.share.max.partition.max.record.locks',
    ),
    mayRenew: textOf('share.renew.acknowledge.enable')?.toLowerCase() !== 'false',
    readsCommitted:
      (textOf('share.isolation.level') ?? broker.text('millrace.share.isolation.level')) === 'read_committed',
    reset: resetOf(textOf('share.auto.offset.reset') ?? 'latest'),
    backoffMs,
    backoffMaxMs: Math.max(backoffMs, Number(own.get('millrace.share.retry.backoff.max.ms') ?? 60_000)),
    deadLetterTopic: trim(own.get('errors.deadletterqueue.topic.name') ?? '') || null,
    bestEffortTopic: textOf('millrace.share.best.effort.dead.letter.topic') || null,
    storesArchiving: shareVersion >= archivingSince,
    copiesDeadLetters: textOf('errors.deadletterqueue.copy.record.enable')?.toLowerCase() === 'true',
  };
}

function resetOf(text: string): ShareSettings['reset'] {
  if (text === 'earliest') return text;
  const seconds = durationSeconds(text.replace('by_duration:', ''));
  return seconds >= 0 ? seconds * 1000 : 'latest';
}
