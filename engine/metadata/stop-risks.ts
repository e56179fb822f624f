/** What clients would notice if a node stopped. `millrace node restart` and the controller both decide by this. */
import { isCaughtUp, lostVoters, type QuorumMember, votersIn } from './quorum-members.ts';

export interface StopRisk {
  readonly text: string;
  /** Waiting will not help, because the cluster has too few replicas or voters. */
  readonly isLasting: boolean;
}

export interface ReplicatedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
}

const namesShown = 3;

/** Counts partitions and names the first few, because there may be millions. */
export class PartitionSummary {
  count = 0;
  private readonly names: string[] = [];

  add({ topic, partition }: Pick<ReplicatedPartition, 'topic' | 'partition'>): void {
    if (this.count++ < namesShown) this.names.push(`${topic}-${partition}`);
  }

  /** `5 partitions (a-0, a-1, b-0 and 2 more)` */
  get text(): string {
    const { count, names } = this;
    const more = count > namesShown ? ` and ${(count - namesShown).toLocaleString('en')} more` : '';
    return `${count.toLocaleString('en')} partition${count === 1 ? '' : 's'} (${names.join(', ')}${more})`;
  }
}

/** Whether a partition has fewer than `minimum` replicas in sync without this one. */
export function isNeededInSync(id: number, inSync: readonly number[], minimum: number): boolean {
  return inSync.length <= minimum && inSync.includes(id);
}

/** @param minimumOf gives a partition's minimum ISR size. */
export function risksOfStop<Partition extends ReplicatedPartition>(
  id: number,
  partitions: Iterable<Partition>,
  minimumOf: (partition: Partition) => number,
  members: readonly QuorumMember[],
): StopRisk[] {
  const [lasting, temporary] = [new PartitionSummary(), new PartitionSummary()];
  for (const partition of partitions) {
    const minimum = minimumOf(partition);
    if (!isNeededInSync(id, partition.inSync, minimum)) continue;
    const { replicas, inSync } = partition;
    const lacksSpare = replicas.length <= minimum;
    if (lacksSpare) lasting.add(partition);
    // Even if every stop interrupts the writes, the reads go on once another replica is in sync.
    if (!lacksSpare || (inSync.length === 1 && replicas.length > 1)) temporary.add(partition);
  }
  const risks: StopRisk[] = [];
  if (lasting.count > 0) risks.push({ text: `no replica can be spared in ${lasting.text}`, isLasting: true });
  if (temporary.count > 0) {
    risks.push({ text: `too few other replicas are in sync in ${temporary.text}`, isLasting: false });
  }
  return [...risks, ...quorumRisks(id, members)];
}

export function quorumRisks(id: number, members: readonly QuorumMember[]): StopRisk[] {
  const voters = votersIn(members);
  const lost = lostVoters(members).map((each) => each.id);
  if (!voters.some((each) => each.id === id) || lost.includes(id)) return [];
  const majority = Math.floor(voters.length / 2) + 1;
  if (voters.length - 1 < majority) {
    const size = voters.length === 1 ? '1 voter' : `${voters.length} voters`;
    return [{ text: `a quorum of ${size} loses its majority without it`, isLasting: true }];
  }
  const weak = voters.filter((each) => each.id !== id && (lost.includes(each.id) || !isCaughtUp(each)));
  if (voters.length - 1 - weak.length >= majority) return [];
  return [{ text: `the quorum needs it while controller ${weak[0]!.id} is down or lagging`, isLasting: false }];
}
