import { assert } from '../../../base/assert.ts';
import type { AssignedPartitions, AssignmentTask } from './types.ts';

export const noOwner = -1;

/**
 * The owner of each partition. Partitions are numbered across all topics, and members by their index in the task.
 * Initially, members keep their previous partitions in the topics that they still subscribe to.
 */
export class PartitionOwners {
  /** Each partition's member, or `noOwner`. */
  readonly owners: Int32Array;
  /** For each topic, its first partition; the last entry is the number of partitions. */
  readonly starts: Int32Array;
  /** How many partitions each member has. */
  readonly sizes: Int32Array;
  private readonly task: AssignmentTask;
  private readonly topicIds: readonly string[];
  private readonly isChanged: Uint8Array;

  constructor(task: AssignmentTask, topicIds: readonly string[]) {
    this.task = task;
    this.topicIds = topicIds;
    this.starts = new Int32Array(topicIds.length + 1);
    for (const [topic, topicId] of topicIds.entries()) {
      const facts = task.topics.get(topicId);
      assert(facts !== undefined, 'assignor: a member subscribes to a topic that does not exist');
      this.starts[topic + 1] = this.starts[topic]! + facts.partitions;
    }
    this.owners = new Int32Array(this.count).fill(noOwner);
    this.sizes = new Int32Array(task.members.length);
    this.isChanged = new Uint8Array(task.members.length);
    this.loadCurrentAssignment(new Map(topicIds.map((topicId, topic) => [topicId, topic])));
  }

  /** How many partitions there are. */
  get count(): number {
    return this.starts[this.topicIds.length]!;
  }

  /** Gives a partition to a member, and takes it from its present owner. */
  give(partition: number, member: number): void {
    const before = this.owners[partition]!;
    if (before !== noOwner) {
      this.sizes[before]! -= 1;
      this.isChanged[before] = 1;
    }
    this.owners[partition] = member;
    this.sizes[member]! += 1;
    this.isChanged[member] = 1;
  }

  /** By member id. A member without changes keeps the same object. */
  assignments(): Map<string, AssignedPartitions> {
    const changed = Array.from(this.isChanged, (is) => (is === 0 ? null : new Map<string, number[]>()));
    for (const [topic, topicId] of this.topicIds.entries()) {
      const start = this.starts[topic]!;
      for (let partition = start; partition < this.starts[topic + 1]!; partition++) {
        const own = changed[this.owners[partition]!];
        if (own === null || own === undefined) continue;
        const partitions = own.get(topicId);
        if (partitions === undefined) own.set(topicId, [partition - start]);
        else partitions.push(partition - start);
      }
    }
    return new Map(
      this.task.members.map(({ memberId, assignment }, index) => [memberId, changed[index] ?? assignment]),
    );
  }

  /** Records from other implementations may contain nonexistent or duplicate partitions. The first owner wins. */
  private loadCurrentAssignment(topicNumbers: ReadonlyMap<string, number>): void {
    for (const [member, { subscribed, assignment }] of this.task.members.entries()) {
      for (const [topicId, partitions] of assignment) {
        const topic = subscribed.has(topicId) ? topicNumbers.get(topicId) : undefined;
        if (topic === undefined) {
          this.isChanged[member] = 1;
          continue;
        }
        const start = this.starts[topic]!;
        const end = this.starts[topic + 1]!;
        for (const each of partitions) {
          const partition = start + each;
          if (each < 0 || partition >= end || this.owners[partition] !== noOwner) this.isChanged[member] = 1;
          else {
            this.owners[partition] = member;
            this.sizes[member]! += 1;
          }
        }
      }
    }
  }
}
