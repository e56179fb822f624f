import { groupLimits } from '../base/coordinator-limits.ts';
import type { NamedMembers, PastRebalance } from '../protocol/group-calls.ts';

/**
 * The membership changes of a rebalance. Members appear as `CLIENT ID-UUID`, because the consumer protocol's IDs are
 * purely random.
 */
export interface MemberChanges {
  readonly joined?: readonly string[];
  readonly left?: readonly string[];
  /** Members that sent no heartbeat, or did not poll, for too long. */
  readonly timedOut?: readonly string[];
}

/** Why a group is rebalanced. */
export interface Cause extends MemberChanges {
  /** A readable reason, such as "member X did not poll for 300 s". */
  readonly reason: string;
}

export interface Rebalance extends Cause {
  /** Wall clock. */
  readonly atMs: number;
  readonly groupId: string;
  readonly protocol: PastRebalance['protocol'];
  /** The generation, or the group's epoch, that the rebalance begins. */
  readonly epochOrGeneration: number;
}

interface Members extends NamedMembers {
  count: number;
  readonly names: string[];
}

interface HistoryEntry extends PastRebalance {
  reason: string;
  readonly joined: Members;
  readonly left: Members;
  readonly timedOut: Members;
  /** The approximate memory of this entry. */
  bytes: number;
}

/** The memory of a rebalance entry, excluding its strings. */
const objectBytes = 512;
const namedInReason = 3;

/**
 * The last rebalances of each group of a partition, which help to find out why a group rebalances again and again. They
 * are kept in memory only. They outlive the group, because a group that is created again often has the same problem.
 */
export class Rebalances {
  /** The group with the most recent rebalance comes last. */
  private readonly groups = new Map<string, HistoryEntry[]>();
  private bytes = 0;

  /** A rebalance begins. */
  begin({ atMs, groupId, protocol, epochOrGeneration, reason, ...changes }: Rebalance): void {
    const past = this.groups.get(groupId) ?? [];
    if (past.length === 0) this.bytes += groupId.length;
    this.groups.delete(groupId);
    this.groups.set(groupId, past);
    const members = { joined: noMembers(), left: noMembers(), timedOut: noMembers() };
    past.push({ atMs, protocol, epochOrGeneration, reason: '', ...members, bytes: objectBytes });
    this.bytes += objectBytes;
    this.add(groupId, changes, reason);
    if (past.length > groupLimits.rebalancesPerGroup) this.bytes -= past.shift()!.bytes;
    this.evictOldest();
  }

  /** Adds later membership changes, and their `reason`, to the group's latest rebalance. */
  add(groupId: string, changes: MemberChanges, reason = ''): void {
    const last = this.groups.get(groupId)?.at(-1);
    if (last === undefined) return;
    const before = last.bytes;
    if (reason !== '') {
      const reasons = last.reason === '' ? reason : `${last.reason}; ${reason}`;
      last.bytes -= last.reason.length;
      last.reason = shortened(reasons, groupLimits.rebalanceReasonLength);
      last.bytes += last.reason.length;
    }
    for (const way of ['joined', 'left', 'timedOut'] as const) last.bytes += addNames(last[way], changes[way] ?? []);
    this.bytes += last.bytes - before;
  }

  /** Oldest first. */
  of(groupId: string): PastRebalance[] {
    return (this.groups.get(groupId) ?? []).map(({ bytes: _, joined, left, timedOut, ...told }) => {
      return { ...told, joined: copyOf(joined), left: copyOf(left), timedOut: copyOf(timedOut) };
    });
  }

  private evictOldest(): void {
    for (const [groupId, past] of this.groups) {
      if (this.bytes <= groupLimits.rebalanceBytesPerPartition || this.groups.size === 1) return;
      this.bytes -= past.reduce((bytes, each) => bytes + each.bytes, groupId.length);
      this.groups.delete(groupId);
    }
  }
}

const noMembers = (): Members => ({ count: 0, names: [] });

const copyOf = ({ count, names }: NamedMembers): NamedMembers => ({ count, names: [...names] });

/** Returns the bytes of memory that the names use. */
function addNames(members: Members, names: readonly string[]): number {
  members.count += names.length;
  let bytes = 0;
  for (const name of names.slice(0, groupLimits.namesPerRebalance - members.names.length)) {
    const kept = shortened(name, groupLimits.rebalanceNameLength);
    members.names.push(kept);
    bytes += kept.length;
  }
  return bytes;
}

function shortened(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

/** Lists the first few members for a rebalance reason. */
export function formatMembers(members: readonly string[]): string {
  const more = members.length - namedInReason;
  return more > 0 ? `${members.slice(0, namedInReason).join(', ')} and ${more} more` : members.join(', ');
}

export function secondsText(ms: number): string {
  return `${ms / 1000} s`;
}
