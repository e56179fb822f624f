/** Matches a fault rule against a request and its topics, partitions and groups. */
import { configResourceType } from '#engine/metadata/config/codes.ts';
import { type ApiName, canMatchBy, type Fields, indexOf, itemized, listIn } from '../api-shapes.ts';
import type { RuleFilter } from '../rule.ts';

/** The name of the topic with this id; undefined if there is none. */
export type TopicNameLookup = (topicId: string) => string | undefined;

/** FindCoordinator: the key is a group id. */
const groupKeyType = 0;

/** Compares one rule with the decoded messages of one API. */
export class Matcher {
  readonly rule: RuleFilter;
  readonly api: ApiName;
  private readonly names: TopicNameLookup;

  constructor(rule: RuleFilter, api: ApiName, names: TopicNameLookup) {
    this.rule = rule;
    this.api = api;
    this.names = names;
  }

  /** Whether the request names the rule's group, and its topic and partition. */
  matches(request: Fields): boolean {
    const { rule, api } = this;
    if (rule.group !== undefined && !(canMatchBy(api, 'group') && this.groupsOf(request).includes(rule.group))) {
      return false;
    }
    if (rule.topic === undefined) return true;
    if (!canMatchBy(api, rule.partition === undefined ? 'topic' : 'partition')) return false;
    // Null asks for all topics.
    return this.topicsOf(request)?.some((topic) => this.matchesTopic(topic) && this.hasPartition(topic)) ?? true;
  }

  /** `item`: a name, or the part of a message about one topic or config resource. */
  matchesTopic(item: Fields | string): boolean {
    return this.rule.topic === undefined || this.nameOf(item) === this.rule.topic;
  }

  matchesPartition(partition: Fields | number): boolean {
    return this.rule.partition === undefined || indexOf(partition) === this.rule.partition;
  }

  matchesGroup(group: unknown): boolean {
    return this.rule.group === undefined || group === this.rule.group;
  }

  nameOf(item: Fields | string): string | undefined {
    if (typeof item === 'string') return item;
    if ('resourceType' in item) {
      return item.resourceType === configResourceType.topic ? (item.resourceName as string) : undefined;
    }
    const name = (item.name ?? item.topic) as string | undefined;
    return name || (typeof item.topicId === 'string' ? this.names(item.topicId) : undefined);
  }

  private hasPartition(topic: Fields | string): boolean {
    if (this.rule.partition === undefined || this.api === 'Metadata' || typeof topic === 'string') return true;
    const name = this.api === 'OffsetFetch' ? 'partitionIndexes' : itemized[this.api]?.partitions?.request;
    return listIn<Fields | number>(topic, name ?? 'partitions').some((partition) => this.matchesPartition(partition));
  }

  private topicsOf(request: Fields): (Fields | string)[] | null {
    const shape = itemized[this.api];
    if (shape !== undefined) return shape.request.flatMap((name) => listIn<Fields | string>(request, name));
    const groups = listIn(request, 'groups');
    const parts = groups.length === 0 ? [request] : groups.filter(({ groupId }) => this.matchesGroup(groupId));
    return parts.some(({ topics }) => topics === null) ? null : parts.flatMap((part) => listIn<Fields>(part, 'topics'));
  }

  private groupsOf(request: Fields): unknown[] {
    const shape = itemized[this.api];
    if (shape?.of === 'group') return shape.request.flatMap((name) => listIn<string>(request, name));
    if (this.api !== 'FindCoordinator') return [request, ...listIn(request, 'groups')].map(({ groupId }) => groupId);
    return request.keyType === groupKeyType ? [request.key, ...listIn(request, 'coordinatorKeys')] : [];
  }
}
