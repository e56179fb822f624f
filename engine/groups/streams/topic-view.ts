import type { EndpointToPartitions } from '../../protocol/generated/streams-group-heartbeat-response.js';
import type { Init } from '../../protocol/types.ts';
import type { GroupTopics } from '../consumer/group-topics.ts';
import { metadataHash } from '../consumer/metadata-hash.ts';
import { type Layout, layOut } from './layout.ts';
import type { StreamsMember } from './member.ts';
import { type StreamsTask, toTaskIds } from './tasks.ts';
import { inputsOf, requiredTopics, type Topology } from './topology.ts';

/** A topology resolved against the cluster's current topics. */
export class TopicView {
  readonly hash: bigint;
  readonly layout: Layout;
  private readonly topology: Topology;
  private version: number;
  /** The existing input topics of each subtopology. */
  private readonly inputs = new Map<string, { readonly name: string; readonly partitions: number }[]>();
  private readonly endpoints = new WeakMap<StreamsMember, Init<EndpointToPartitions>>();

  /** Returns `last` unless the topology or one of its topics has changed. */
  static of(topology: Topology, topics: GroupTopics, last: TopicView | null): TopicView {
    const known = last?.topology === topology ? last : null;
    if (known?.version === topics.version) return known;
    const hash = metadataHash(requiredTopics(topology), (name) => topics.find(name));
    if (known?.hash !== hash) return new TopicView(topology, topics, hash);
    known.version = topics.version;
    return known;
  }

  private constructor(topology: Topology, topics: GroupTopics, hash: bigint) {
    this.topology = topology;
    this.version = topics.version;
    this.hash = hash;
    this.layout = layOut(topology, (name) => topics.find(name)?.partitions);
    for (const part of topology.subtopologies) {
      const found = [...new Set(inputsOf(part))].flatMap((name) => topics.find(name) ?? []);
      this.inputs.set(part.subtopologyId, found);
    }
  }

  /** The partitions that these tasks read. */
  partitionsOf(tasks: Iterable<StreamsTask>): { topic: string; partitions: number[] }[] {
    return toTaskIds(tasks).flatMap(({ subtopologyId, partitions }) =>
      (this.inputs.get(subtopologyId) ?? [])
        .map((topic) => ({ topic: topic.name, partitions: partitions.filter((index) => index < topic.partitions) }))
        .filter((read) => read.partitions.length > 0),
    );
  }

  /** Where interactive queries find the state of each partition. */
  endpointsOf(members: Iterable<StreamsMember>): Init<EndpointToPartitions>[] {
    return [...members].flatMap((member) => {
      const { endpoint, assigned } = member;
      if (endpoint === null) return [];
      if (!this.endpoints.has(member)) {
        const tasks = [...assigned.keys()];
        this.endpoints.set(member, {
          userEndpoint: { host: endpoint.host, port: endpoint.port },
          activePartitions: this.partitionsOf(tasks.filter((task) => assigned.get(task) === 'active')),
          standbyPartitions: this.partitionsOf(tasks.filter((task) => assigned.get(task) !== 'active')),
        });
      }
      return [this.endpoints.get(member)!];
    });
  }
}
