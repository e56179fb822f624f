/** Checks whether a node can stop safely, and whether it has caught up again. */
import { partitionName } from '#client/call-leaders.ts';
import { lostVoters, type QuorumMember } from '#client/quorum.ts';
import { countText } from '../../common/text/count-text.ts';
import { namesText } from '../../common/text/names-text.ts';
import type { ReplicaPlacement } from '../model.ts';

/** A controller within this many metadata records counts as caught up. */
const caughtUpRecords = 100;

export interface StopRisk {
  readonly text: string;
  /** Waiting will not help, because the cluster has too few replicas or voters. */
  readonly isLasting: boolean;
}

export function partitionsText(partitions: readonly ReplicaPlacement[]): string {
  return `${countText(partitions.length, 'partition')} (${namesText(partitions.map(partitionName))})`;
}

export function risksOfStop(
  id: number,
  partitions: Iterable<ReplicaPlacement>,
  minimumOf: (topic: string) => number,
  members: readonly QuorumMember[],
): StopRisk[] {
  const own = [...partitions].filter(({ replicas }) => replicas.includes(id));
  const needs = ({ topic, inSync }: ReplicaPlacement): boolean =>
    inSync.includes(id) && inSync.length <= minimumOf(topic);
  const { lasting = [], temporary = [] } = Object.groupBy(own.filter(needs), ({ topic, replicas }) =>
    replicas.length <= minimumOf(topic) ? 'lasting' : 'temporary',
  );
  const risks: StopRisk[] = [];
  if (lasting.length > 0) {
    risks.push({ text: `no replica can be spared in ${partitionsText(lasting)}`, isLasting: true });
  }
  if (temporary.length > 0) {
    risks.push({ text: `too few other replicas are in sync in ${partitionsText(temporary)}`, isLasting: false });
  }
  return [...risks, ...quorumRisks(id, members)];
}

export function votersIn(members: readonly QuorumMember[]): QuorumMember[] {
  return members.filter(({ role }) => role !== 'observer');
}

export function quorumRisks(id: number, members: readonly QuorumMember[]): StopRisk[] {
  const voters = votersIn(members);
  const lost = lostVoters(members).map((each) => each.id);
  if (!voters.some((each) => each.id === id) || lost.includes(id)) return [];
  const majority = Math.floor(voters.length / 2) + 1;
  if (voters.length - 1 < majority) {
    return [
      { text: `a quorum of ${countText(voters.length, 'voter')} loses its majority without it`, isLasting: true },
    ];
  }
  const weak = voters.filter((each) => each.id !== id && (lost.includes(each.id) || !isCaughtUp(each)));
  if (voters.length - 1 - weak.length >= majority) return [];
  return [{ text: `the quorum needs it while controller ${weak[0].id} is down or lagging`, isLasting: false }];
}

export function isCaughtUp({ lag, role }: QuorumMember): boolean {
  return role !== 'silent' && lag <= caughtUpRecords;
}

/** The broker's out-of-sync replicas that have a leader to fetch from. */
export function laggingPartitions(id: number, partitions: Iterable<ReplicaPlacement>): ReplicaPlacement[] {
  return [...partitions].filter(
    ({ replicas, inSync, leader }) => leader >= 0 && replicas.includes(id) && !inSync.includes(id),
  );
}
