/**
 * A run's replication throttle (KIP-73). Its values are marked, so that any later run can clean up after a killed one
 * without touching an operator's settings. The rate is a cluster-wide default, which can be removed while a broker is
 * down.
 */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { throttledLists as lists, throttledRates as rateKeys } from '../common/throttle-configs.ts';
import { addingBrokers, type PlannedReassignment } from './model.ts';
import { readTopicSettings } from './survey.ts';

/** The last digits of a run's rate. */
const rateMark = 317;
/** A nonexistent partition that marks the start of a run's entries in a throttled replicas list. */
const listMark = '2147483647:0';
const allBrokers = { type: resourceType.broker, name: '' };
const operation = { set: 0, remove: 1 } as const;

export function markedRate(bytesPerSecond: number): string {
  return String(Math.floor(bytesPerSecond / 1000) * 1000 + rateMark);
}

export function isMarkedRate(text: string | null): boolean {
  return text?.endsWith(String(rateMark)) === true;
}

/** Splits a throttled replicas list into foreign entries and a run's own. */
function splitList(list: string): readonly [string[], string[]] {
  const entries = list.split(',').flatMap((entry) => entry.trim() || []);
  const at = entries.indexOf(listMark);
  return at < 0 ? [entries, []] : [entries.slice(0, at), entries.slice(at + 1)];
}

/** Replaces a run's entries in the list. A list with `*` already covers them. */
export function markedList(list: string, entries: readonly string[]): string {
  const [others] = splitList(list);
  if (entries.length === 0 || others.includes('*')) return others.join(',');
  return [...others, listMark, ...entries.filter((entry) => !others.includes(entry))].join(',');
}

function change(name: string, value: string) {
  return { name, value, configOperation: value === '' ? operation.remove : operation.set };
}

/** Calls throw KafkaError and NoResponse. */
export class MarkedThrottle {
  private readonly client: Client;
  /** The configs that may be set, even if a lagging broker does not show them. */
  private readonly topics = new Set<string>();
  private readonly rates = new Set<string>();

  constructor(client: Client) {
    this.client = client;
  }

  /** The partitions that runs have throttled. The next `set` removes them. */
  async find(topics: readonly string[]): Promise<Set<string>> {
    const names = new Set<string>();
    for (const [topic, values] of await readTopicSettings(this.client, topics, Object.values(lists))) {
      for (const list of values.values()) {
        if (list.includes(listMark)) this.topics.add(topic);
        for (const entry of splitList(list)[1])
          names.add(partitionName({ topic, partition: Number.parseInt(entry, 10) }));
      }
    }
    return names;
  }

  async set(moves: readonly PlannedReassignment[], bytesPerSecond: number): Promise<void> {
    const byTopic = Map.groupBy(moves, ({ of }) => of.topic);
    for (const topic of byTopic.keys()) this.topics.add(topic);
    const settings = await readTopicSettings(this.client, [...this.topics], Object.values(lists));
    const topics = [...settings].map(([topic, values]) => {
      const listed = (key: string, brokers: (move: PlannedReassignment) => readonly number[]) => {
        const entries = (byTopic.get(topic) ?? []).flatMap((move) =>
          brokers(move).map((id) => `${move.of.partition}:${id}`),
        );
        return change(key, markedList(values.get(key) ?? '', entries));
      };
      const configs = [listed(lists.from, ({ of }) => of.replicas), listed(lists.to, addingBrokers)];
      return { resourceType: resourceType.topic, resourceName: topic, configs };
    });
    const configs = await this.rateChanges(moves.length === 0 ? '' : markedRate(bytesPerSecond));
    const rates =
      configs.length === 0 ? [] : [{ resourceType: allBrokers.type, resourceName: allBrokers.name, configs }];
    const resources = [...rates, ...topics];
    if (resources.length === 0) return;
    const { responses } = await this.client.call(apiKey.IncrementalAlterConfigs, { resources }, { isRepeatable: true });
    for (const { errorCode: code, resourceName, errorMessage } of responses) {
      if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
      throwIfError(code, `the throttle of ${resourceName || 'the brokers'}`, errorMessage);
    }
    for (const topic of this.topics) if (!byTopic.has(topic)) this.topics.delete(topic);
    if (moves.length === 0) this.rates.clear();
  }

  private async rateChanges(rate: string) {
    const [defaults] = await describeConfigs(this.client, [allBrokers]);
    for (const key of rateKeys) {
      const found = defaults.find(({ name }) => name === key);
      if (found === undefined ? rate !== '' : isMarkedRate(found.value)) this.rates.add(key);
    }
    return [...this.rates].map((key) => change(key, rate));
  }

  /** The brokers on which an operator's throttle rate overrides the run's. */
  async overriddenOn(brokers: readonly number[]): Promise<number[]> {
    const dynamic: readonly number[] = [configSource.broker, configSource.allBrokers];
    const isOverruled = async (id: number): Promise<boolean> => {
      const [configs] = await describeConfigs(this.client, [{ type: resourceType.broker, name: String(id) }]);
      const rates = configs.filter(({ name }) => rateKeys.some((key) => key === name));
      return rates.some((each) => dynamic.includes(each.configSource) && !isMarkedRate(each.value));
    };
    const found = await Promise.all(brokers.map(isOverruled));
    return brokers.filter((_, at) => found[at]);
  }
}
