import type { MovedSession } from '../broker/fetch-sessions.ts';
import type { Asking, AuthenticatedSession, TelemetryInstance } from '../broker/peer-state.ts';
import type { Peer } from '../broker/request.ts';
import type { MovedShareSession } from '../broker/share/open-session.ts';
import type { Identity } from '../security/identity.ts';

/** The part of a `Peer` that moves with its connection. */
export interface MovedPeer {
  readonly identity: Identity;
  readonly clientSoftwareName: string;
  readonly clientSoftwareVersion: string;
  readonly hasArrived: boolean;
  readonly asking: Asking | undefined;
  readonly saslSession: AuthenticatedSession | undefined;
  readonly telemetry: TelemetryInstance | undefined;
}

/** The sessions that a shard keeps for one connection. */
export interface MovedSessions {
  readonly fetch: readonly MovedSession[];
  readonly share: readonly MovedShareSession[];
}

/** What is passed along with a connection that moves to another shard. Its times are on the clock that threads share. */
export interface MovedConnection {
  /** The coordinator asked for the move, so the numbers of connections do not matter. */
  readonly isCommanded: boolean;
  readonly peer: MovedPeer;
  readonly sessions: MovedSessions;
  /** Bytes that were read and belong to no started request. They begin with the size of a frame. */
  readonly received: Uint8Array;
  readonly lastActiveMs: number;
  readonly turnAtMs: number;
  readonly mutedUntilMs: number;
}

/** A connection that is moving, by the number of its offer. It counts as its old shard's until the new one takes it. */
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

/** A copy of what moves, for a clock that is `aheadMs` ahead. */
export function movedPeer(peer: Peer | MovedPeer, aheadMs: number): MovedPeer {
  const { identity, clientSoftwareName, clientSoftwareVersion, hasArrived = true } = peer;
  const { asking, saslSession, telemetry } = peer;
  return {
    identity,
    clientSoftwareName,
    clientSoftwareVersion,
    hasArrived,
    asking: asking && { ...asking, sinceMs: asking.sinceMs + aheadMs },
    saslSession: saslSession && {
      ...saslSession,
      endsAtMs: saslSession.endsAtMs + aheadMs,
      renewableAtMs: saslSession.renewableAtMs + aheadMs,
    },
    telemetry: telemetry && {
      ...telemetry,
      askedAtMs: telemetry.askedAtMs + aheadMs,
      pushedAtMs: telemetry.pushedAtMs + aheadMs,
    },
  };
}
