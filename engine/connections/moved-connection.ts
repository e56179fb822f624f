import type { MovedAffinity } from '../broker/coordinator-affinity.ts';
import type { MovedSession } from '../broker/fetch-sessions.ts';
import type { AuthenticatedSession, DiscoveryCount, TelemetryInstance } from '../broker/peer-state.ts';
import type { Peer } from '../broker/request.ts';
import type { MovedShareSession } from '../broker/share/open-session.ts';
import type { Identity } from '../security/identity.ts';

/** The part of a `Peer` that moves with its connection. */
export interface MovedPeer {
  readonly identity: Identity;
  readonly clientSoftwareName: string;
  readonly clientSoftwareVersion: string;
  readonly hasArrived: boolean;
  readonly isNewProducer: boolean;
  readonly asking: DiscoveryCount | undefined;
  readonly saslSession: AuthenticatedSession | undefined;
  readonly telemetry: TelemetryInstance | undefined;
}

/** The sessions that a shard keeps for one connection. */
export interface MovedSessions {
  readonly fetch: readonly MovedSession[];
  readonly share: readonly MovedShareSession[];
}

/**
 * - commanded: the coordinator thread has ordered the move.
 * - coordinator: the connection follows its group or transaction coordinator.
 * - fetches: it follows the records that it fetches. Only this move depends on the shards' connection counts.
 */
export type MoveReason = 'commanded' | 'coordinator' | 'fetches';

/** The state that moves with a connection to another shard. Times use the clock shared by all threads. */
export interface MovedConnection {
  readonly reason: MoveReason;
  readonly affinity: MovedAffinity;
  readonly peer: MovedPeer;
  readonly sessions: MovedSessions;
  /** Received bytes that belong to no started request. They begin at a frame's size prefix. */
  readonly received: Uint8Array;
  readonly lastActiveMs: number;
  readonly throttledUntilMs: number;
  readonly mutedUntilMs: number;
}

/** A connection in transit, identified by its offer number. It counts against the old shard until adopted. */
export interface LeavingConnection {
  readonly offer: number;
  readonly address: string;
  readonly listener: string;
  readonly to: number;
  readonly moved: MovedConnection;
}

/** How a shard's connections move to other shards. */
export interface ConnectionMoves {
  readonly self: number;
  readonly shards: number;
  readonly sharedMs: () => number;
  readonly defer: (run: () => void) => void;
  readonly give: (connection: LeavingConnection) => void;
  /** Removes the sessions of a connection from this shard, without ending them. */
  readonly takeSessions: (peer: Peer) => MovedSessions;
  readonly adoptSessions: (peer: Peer, sessions: MovedSessions) => void;
}

/** Copies the movable state, adjusting its times to a clock that is `aheadMs` ahead. */
export function movedPeer(peer: Peer | MovedPeer, aheadMs: number): MovedPeer {
  const { identity, clientSoftwareName, clientSoftwareVersion, hasArrived = true } = peer;
  const { isNewProducer = false, asking, saslSession, telemetry } = peer;
  return {
    identity,
    clientSoftwareName,
    clientSoftwareVersion,
    hasArrived,
    isNewProducer,
    asking: asking && { ...asking, sinceMs: asking.sinceMs + aheadMs },
    saslSession: saslSession && {
      ...saslSession,
      endsAtMs: saslSession.endsAtMs + aheadMs,
      renewableAtMs: saslSession.renewableAtMs + aheadMs,
      revokedAtMs: saslSession.revokedAtMs + aheadMs,
    },
    telemetry: telemetry && {
      ...telemetry,
      askedAtMs: telemetry.askedAtMs + aheadMs,
      pushedAtMs: telemetry.pushedAtMs + aheadMs,
    },
  };
}
