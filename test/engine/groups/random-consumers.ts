/** A random consumer protocol scenario. Each node gets the same steps, driven by its own responses. */
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import { commitOf, type RecordingClient } from '../../support/apache/group-listener.ts';
import { idInBucket, tablePlaces } from '../../support/apache/java-order.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { describeGroup, Member } from './consumer-group-scenarios.ts';

type Partitions = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

/** A slot in the group that successive processes occupy, optionally with an instance ID. */
interface MemberSlot {
  readonly instanceId: string | null;
  member: Member | null;
  /** The partitions last assigned to the member, which it reports as owned. */
  told: Partitions;
}

const subscriptions = [['a'], ['b'], ['a', 'b']];

export class RandomScenario {
  private readonly random: SeededRandom;
  private readonly node: RecordingClient;
  private readonly group: string;
  private readonly slots: readonly MemberSlot[];
  private steps = 0;
  private joins = 0;

  constructor(node: RecordingClient, seed: number) {
    this.random = new SeededRandom(seed);
    this.node = node;
    this.group = `consumers of seed ${seed}`;
    this.slots = [null, null, 'i'].map((instanceId) => ({ instanceId, member: null, told: [] }));
  }

  async run(steps: number): Promise<void> {
    while (this.steps < steps) await this.step();
    await describeGroup(this.node, this.group);
    for (const { member, instanceId } of this.slots) {
      await member?.beat('leaves in the end', { memberEpoch: -1, ...(instanceId === null ? {} : { instanceId }) });
    }
  }

  private async step(): Promise<void> {
    const { random } = this;
    const number = ++this.steps;
    const index = random.below(this.slots.length);
    const place = this.slots[index]!;
    const kind = random.below(14);
    const topics = subscriptions[random.below(subscriptions.length)]!;
    const label = `step ${number}, place ${index}`;
    if (place.member === null) await this.join(`${label} joins`, place, topics);
    else if (kind < 6) await this.beat(`${label} tells what it has`, place, { topicPartitions: place.told });
    else if (kind < 8) await this.beat(`${label} beats`, place, {});
    else if (kind < 9) await this.beat(`${label} subscribes to ${topics}`, place, { subscribedTopicNames: topics });
    else if (kind < 11) await this.commit(label, place.member, random.below(3), random.below(3));
    else if (kind < 12) await describeGroup(this.node, this.group);
    else if (kind < 13 || place.instanceId === null) await this.leave(`${label} leaves`, place, -1);
    else await this.leave(`${label} restarts`, place, -2);
  }

  private async join(label: string, place: MemberSlot, topics: readonly string[]): Promise<void> {
    // No hash table bucket is left that would order a new member after the existing ones.
    if (this.joins === tablePlaces) return;
    const id = idInBucket(`${this.slots.indexOf(place)}-${this.joins}`, this.joins++);
    place.member = new Member(this.node, this.group, id);
    place.told = [];
    const all = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: topics, topicPartitions: [] };
    await this.beat(label, place, all);
  }

  private async beat(label: string, place: MemberSlot, more: object): Promise<void> {
    const { member, instanceId } = place;
    const response = await member!.beat(label, { ...more, ...(instanceId === null ? {} : { instanceId }) });
    if (response.errorCode !== 0) place.member = null;
    else if (response.assignment !== null) place.told = partitionsOf(response);
  }

  private async leave(label: string, place: MemberSlot, memberEpoch: number): Promise<void> {
    await this.beat(label, place, { memberEpoch });
    place.member = null;
  }

  /** Commits with the member's current epoch or an earlier one. */
  private async commit(label: string, { id, epoch }: Member, partitionIndex: number, late: number): Promise<void> {
    const topics = [{ name: 'a', partitions: [{ partitionIndex, committedOffset: 7n, committedMetadata: 'm' }] }];
    const claim = { memberId: id, generationIdOrMemberEpoch: epoch - late };
    const text = `${label} commits for partition ${partitionIndex} with an epoch ${late} before its own`;
    await this.node.say(text, apiKey.OffsetCommit, 9, commitOf(this.group, claim, topics));
  }
}

function partitionsOf({ assignment }: ConsumerGroupHeartbeatResponse): Partitions {
  return assignment!.topicPartitions.map(({ topicId, partitions }) => ({ topicId, partitions }));
}
