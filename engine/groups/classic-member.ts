import { Deadline } from '../base/deadlines.ts';
import type { JoinGroupResponseMember } from '../protocol/generated/join-group-response.js';
import type { Waiter } from '../protocol/topic-machine.ts';
import { emptyBytes, type Init } from '../protocol/types.ts';

export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

/** The details that a member provides when it joins. */
export interface Membership {
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
}

/** A member of a classic group. */
export class ClassicMember {
  readonly id: string;
  readonly membership: Membership;
  /** In the member's order of preference. */
  protocols: readonly MemberProtocol[] = [];
  rebalanceTimeoutMs = 0;
  sessionTimeoutMs = 0;
  assignment: Uint8Array = emptyBytes;
  /**
   * The JoinGroup request that waits for the group's next generation. The member counts as joined even if the client is
   * gone.
   */
  joining: Waiter | null = null;
  /** The SyncGroup request that waits for the assignment. */
  syncing: Waiter | null = null;
  /** The member has not received its first JoinGroup response yet, so it cannot send heartbeats. */
  isNew = false;
  /** The session deadline, at which the member is removed unless it heartbeats. */
  readonly session: Deadline;

  constructor(id: string, membership: Membership, expired: (member: ClassicMember) => void) {
    this.id = id;
    this.membership = membership;
    this.session = new Deadline(() => expired(this));
  }

  get isStatic(): boolean {
    return this.membership.instanceId !== null;
  }

  /** A member's session does not expire while it waits for other members. */
  get isHeldByWaiting(): boolean {
    return !this.isNew && (this.joining !== null || this.syncing !== null);
  }

  metadataOf(protocol: string | null): Uint8Array | undefined {
    return this.protocols.find(({ name }) => name === protocol)?.metadata;
  }

  /** Whether its protocols are the same as before. */
  hasSameProtocols(protocols: readonly MemberProtocol[]): boolean {
    if (protocols.length !== this.protocols.length) return false;
    return protocols.every(({ name, metadata }, index) => {
      const own = this.protocols[index]!;
      return own.name === name && equalBytes(own.metadata, metadata);
    });
  }

  /** The member's preferred protocol among the candidates, or undefined if it supports none of them. */
  vote(candidates: ReadonlySet<string>): string | undefined {
    return this.protocols.find(({ name }) => candidates.has(name))?.name;
  }

  /** The member's entry in the leader's JoinGroup response. */
  described(protocol: string | null): Init<JoinGroupResponseMember> {
    const metadata = this.metadataOf(protocol) ?? emptyBytes;
    return { memberId: this.id, groupInstanceId: this.membership.instanceId, metadata };
  }
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
