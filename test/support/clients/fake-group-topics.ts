import type { GroupTopic, GroupTopics } from '#engine/groups/consumer/group-topics.ts';
import type { ConsumerGroupConfig, GroupConfigSources } from '#engine/groups/types.ts';
import { brokerKeys } from '#engine/metadata/config/definitions.ts';
import { parseValues } from '#engine/metadata/config/values.ts';

/** Fake topics for tests. The ID of topic `a` starts with `a`. */
export class FakeGroupTopics implements GroupTopics {
  version = 1;
  newestTopicVersion = 1;
  private readonly topics = new Map<string, GroupTopic>();

  set(name: string, partitions: number): void {
    this.version += 1;
    if (!this.topics.has(name)) this.newestTopicVersion = this.version;
    const topicId = idOf(name);
    this.topics.set(name, { topicId, name, partitions, replicaRacks: () => [] });
  }

  delete(name: string): void {
    this.version += 1;
    this.topics.delete(name);
  }

  get names(): string[] {
    return [...this.topics.keys()];
  }

  find(name: string): GroupTopic | null {
    return this.topics.get(name) ?? null;
  }

  nameOf(topicId: string): string | null {
    return this.names.find((name) => idOf(name) === topicId) ?? null;
  }
}

export const idOf = (name: string): string => name.replaceAll(/[^A-Za-z0-9]/g, '-').padEnd(22, 'A');

export const consumerConfig: ConsumerGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5000,
  assignmentIntervalMs: 0,
  offloadsAssignment: true,
  maxSize: 1000,
  assignors: ['range', 'uniform'],
  migrationPolicy: 'bidirectional',
  patternRefreshMs: 600_000,
};

/** A group without configs of its own, on a broker with the defaults. */
export const defaultSettings: GroupConfigSources = {
  own: undefined,
  broker: parseValues(
    brokerKeys,
    new Map([
      ['process.roles', 'broker'],
      ['node.id', '1'],
      ['controller.listener.names', 'CONTROLLER'],
    ]),
  ),
};
