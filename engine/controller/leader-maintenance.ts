import type { NodeId, TopicId } from '../base/brands.ts';
import { directoryCondition } from '../base/directory-health.ts';
import { noLeader, type PartitionState } from '../metadata/image/partition-state.ts';
import { demotion, replicaCondition } from './impaired-replicas.ts';
import { allowsUncleanElection, electionOf, type PartitionChanger } from './partition-changer.ts';

/** The maximum number of elections in one run; the others follow in the next run, which is due at once. */
const electionsPerRun = 1000;
/** The maximum number of partitions that one run visits, so that other work does not wait long. */
const partitionsPerRun = 10_000;

/**
 * `preferred` moves leaderships back to the preferred replicas. `unclean` elects uncleanly where that is allowed and
 * there is no leader. `leaderless` elects where there is no leader. `demotion` replaces replicas in full or hung log
 * directories.
 */
type Maintenance = 'preferred' | 'unclean' | 'leaderless' | 'demotion';

/** Background leader elections, which scan all partitions incrementally over many runs. */
export class LeaderMaintenance {
  readonly #maintenance: Maintenance;
  /** The topics that existed when the first run began. */
  #topics: readonly TopicId[] = [];
  #nextTopic = 0;
  #nextPartition = 0;

  constructor(maintenance: Maintenance) {
    this.#maintenance = maintenance;
  }

  /**
   * `isContinuation`: start where the last run ended, instead of at the first partition. Returns whether partitions
   * are left.
   */
  run(changer: PartitionChanger, isContinuation: boolean): boolean {
    const { image } = changer.context;
    if (!isContinuation) {
      this.#topics = Array.from(image.topics(), ([id]) => id);
      this.#nextTopic = 0;
      this.#nextPartition = 0;
    }
    let looks = partitionsPerRun;
    for (; this.#nextTopic < this.#topics.length; this.#nextTopic++, this.#nextPartition = 0) {
      const topicId = this.#topics[this.#nextTopic];
      if (image.topicById(topicId) === undefined) continue;
      if (this.#nextPartition === 0 && !this.#mayElect(changer, topicId)) continue;
      if (this.#maintenance === 'unclean' && !allowsUncleanElection(changer.context, topicId)) continue;
      const count = image.partitionCount(topicId);
      for (; this.#nextPartition < count; this.#nextPartition++) {
        if (looks-- === 0 || changer.records.length === electionsPerRun) return true;
        this.#elect(changer, topicId, this.#nextPartition);
      }
    }
    this.#topics = [];
    return false;
  }

  /** Whether an election could change anything in the topic; determined without inspecting its partitions. */
  #mayElect({ context: { image } }: PartitionChanger, topicId: TopicId): boolean {
    if (image.mayLackLeaders(topicId)) return true;
    if (this.#maintenance === 'preferred') return image.mayBeImbalanced(topicId);
    if (this.#maintenance !== 'demotion') return false;
    return image.partitionShapes(topicId)?.some(({ replicas }) => replicas.length > 1) ?? true;
  }

  #elect(changer: PartitionChanger, topicId: TopicId, index: number): void {
    const { image } = changer.context;
    const leader = image.partitionLeader(topicId, index);
    if (this.#maintenance === 'preferred') {
      const partition = image.partition(topicId, index);
      if (partition === undefined || !mayPrefer(leader, partition)) return;
      const condition = replicaCondition(changer.context, topicId, partition, partition.replicas[0]);
      if (leader === noLeader || condition === directoryCondition.healthy)
        changer.change(topicId, index, { election: 'preferred' });
    } else if (this.#maintenance === 'demotion') {
      const partition = image.partition(topicId, index);
      const change = partition && demotion(changer.context, topicId, partition, changer.minIsr(topicId, partition));
      if (change != null) changer.change(topicId, index, ...change);
    } else if (leader === noLeader) changer.change(topicId, index, { election: electionOf(changer.context, topicId) });
  }
}

/**
 * Whether the preferred replica may take over. During a large reassignment, very many partitions have a preferred
 * replica that is not in sync yet.
 */
function mayPrefer(leader: NodeId, { isr, replicas }: PartitionState): boolean {
  return leader === noLeader || (leader !== replicas[0] && isr.includes(replicas[0]));
}
