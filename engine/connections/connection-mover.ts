import type { Clock, Timer } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import { connectionMoveLimits as moveLimits } from '../base/move-limits.ts';
import { FetchAffinity } from '../broker/fetch-affinity.ts';
import { stopShareFetch } from '../broker/share/open-session.ts';
import type { ConnectionCounts } from '../net/connection-counts.ts';
import { type ConnectionMoves, type MovedConnection, type MoveReason, movedPeer } from './moved-connection.ts';
import type { ServedConnection } from './served-connection.ts';

export interface ConnectionMoverOptions {
  readonly moves: ConnectionMoves;
  readonly counts: ConnectionCounts;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a connection has left this shard. It still counts towards the limits. */
  readonly left: (connection: ServedConnection) => void;
}

/** A move that the coordinator has requested. */
interface PendingMove {
  to: number;
  untilMs: number;
  /** Ends the drain, or begins the next one. */
  timer: Timer | undefined;
}

const notMuted = Number.NEGATIVE_INFINITY;

/**
 * Moves this shard's connections to other shards, and adopts incoming ones. A connection moves only once all its
 * started requests have completed and their responses are sent, so no request is reordered or run twice.
 */
export class ConnectionMover {
  private readonly options: ConnectionMoverOptions;
  private readonly pending = new Map<ServedConnection, PendingMove>();
  /** Pending moves that have not begun, oldest first. */
  private readonly queued = new Set<ServedConnection>();
  private isBatchScheduled = false;

  constructor(options: ConnectionMoverOptions) {
    this.options = options;
  }

  /** Replaces earlier commands for these connections. If `to` is this shard, they stay. */
  command(to: number, connections: readonly ServedConnection[]): void {
    const { moves, clock } = this.options;
    const untilMs = clock.monotonicMs() + moveLimits.pendingMs;
    for (const connection of connections) {
      const earlier = this.pending.get(connection);
      if (to === moves.self) this.cancel(connection);
      // Keep the running timer, or repeated commands could pause a connection forever.
      else if (earlier !== undefined) Object.assign(earlier, { to, untilMs });
      else {
        this.pending.set(connection, { to, untilMs, timer: undefined });
        this.queued.add(connection);
      }
    }
    if (!this.isBatchScheduled) this.startNextBatch();
  }

  forget(connection: ServedConnection): void {
    this.pending.get(connection)?.timer?.cancel();
    this.pending.delete(connection);
    this.queued.delete(connection);
    this.setBound(connection, false);
  }

  private cancel(connection: ServedConnection): void {
    this.forget(connection);
    connection.stopDraining();
  }

  private startNextBatch(): void {
    this.isBatchScheduled = false;
    let left = moveLimits.atOnce;
    for (const connection of this.queued) {
      if (left-- === 0) {
        this.isBatchScheduled = true;
        this.options.moves.defer(() => this.startNextBatch());
        return;
      }
      this.queued.delete(connection);
      this.drain(connection, this.pending.get(connection)!);
    }
  }

  /**
   * The drain is limited, because a request may take minutes (JoinGroup), and a client may write all its requests
   * before it reads a response. Between drains the connection still moves as soon as nothing is in flight.
   */
  private drain(connection: ServedConnection, move: PendingMove): void {
    const { clock } = this.options;
    if (clock.monotonicMs() >= move.untilMs) {
      this.cancel(connection);
      return;
    }
    move.timer = clock.schedule(moveLimits.drainMs, () => {
      move.timer = clock.schedule(moveLimits.retryMs, () => this.drain(connection, move));
      connection.stopDraining();
    });
    connection.peer.completeEarly?.();
    stopShareFetch(connection.peer);
    connection.drain();
  }

  /**
   * Called when a connection has nothing in flight. Unless a move was commanded, it moves to the shard of its
   * coordinator. Or it moves to the shard that owns most of its fetched partitions, provided that shard does not already
   * have more connections.
   */
  quiet(connection: ServedConnection): void {
    const { counts, clock } = this.options;
    const { coordinator, home } = connection.peer;
    const commanded = this.pending.size === 0 ? undefined : this.pending.get(connection);
    const ofCoordinator = coordinator?.elsewhere ?? -1;
    if (commanded !== undefined) this.transfer(connection, commanded.to, 'commanded');
    else if (ofCoordinator !== -1) this.transfer(connection, ofCoordinator, 'coordinator');
    else {
      this.setBound(connection, coordinator?.isBound === true);
      const to = home?.elsewhere(clock.monotonicMs()) ?? -1;
      if (to !== -1 && counts.mayMoveTo(to)) this.transfer(connection, to, 'fetches');
    }
  }

  private setBound(connection: ServedConnection, isBound: boolean): void {
    if (connection.isBound === isBound) return;
    connection.isBound = isBound;
    this.options.counts.addBound(isBound ? 1 : -1);
  }

  private transfer(connection: ServedConnection, to: number, reason: MoveReason): void {
    if (!connection.mayMove) return;
    const { moves, clock, logger, left } = this.options;
    const { peer, lastActiveMs, throttledUntilMs, mutedUntilMs } = connection;
    const { remoteAddress: address } = connection.transport;
    const taken = connection.detach();
    if (taken === null) {
      peer.home = undefined;
      peer.coordinator?.stopFollowing();
      this.cancel(connection);
      return;
    }
    left(connection);
    logger.debug({ client: address, shard: to, reason }, 'moving a connection to another shard');
    const aheadMs = moves.sharedMs() - clock.monotonicMs();
    const moved: MovedConnection = {
      reason,
      affinity: peer.coordinator!.afterMove(reason === 'commanded'),
      peer: movedPeer(peer, aheadMs),
      sessions: moves.takeSessions(peer),
      received: taken.received,
      lastActiveMs: lastActiveMs + aheadMs,
      throttledUntilMs: throttledUntilMs + aheadMs,
      mutedUntilMs: mutedUntilMs === 0 ? notMuted : mutedUntilMs + aheadMs,
    };
    moves.give({ offer: taken.offer, address, listener: peer.identity.listenerName, to, moved });
  }

  /** Restores the state that a connection had on its old shard. Returns its remaining throttle time. */
  adopt(connection: ServedConnection, moved: MovedConnection): number {
    const { moves, clock } = this.options;
    const { peer } = connection;
    const nowMs = clock.monotonicMs();
    const aheadMs = nowMs - moves.sharedMs();
    Object.assign(peer, movedPeer(moved.peer, aheadMs));
    // A connection moves only after its handshake and its authentication.
    connection.isSecured = true;
    peer.isAuthenticated = true;
    const staysMs = moved.reason === 'commanded' ? moveLimits.staysMs : limits.homeForMs;
    peer.home = new FetchAffinity(moves.self, moves.shards, nowMs + staysMs);
    moves.adoptSessions(peer, moved.sessions);
    connection.lastActiveMs = moved.lastActiveMs + aheadMs;
    connection.throttledUntilMs = moved.throttledUntilMs + aheadMs;
    if (moved.received.length > 0) {
      connection.reattach(moved.received);
      // Deferred, because the transport has no socket yet.
      moves.defer(() => connection.proceed());
    }
    return moved.mutedUntilMs + aheadMs - nowMs;
  }
}
