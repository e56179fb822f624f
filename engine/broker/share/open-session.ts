import { countdown } from '../../base/countdown.ts';
import type { Peer } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { endSession, releaseUndelivered } from './share-owners.ts';
import type { MemberSession, SessionPartition } from './share-sessions.ts';

const sessionsOfPeers = new WeakMap<Peer, Set<MemberSession>>();

/**
 * Opens a session that ends with its connection. The other shards drop any earlier session of the member, and report
 * their session counts. `opened` gets null if the total exceeds `group.share.max.share.sessions`.
 */
export function openSession(
  groupId: string,
  memberId: string,
  peer: Peer,
  services: BrokerServices,
  opened: (session: MemberSession | null) => void,
): void {
  const { shares, shard } = services;
  const others = Array.from({ length: services.placement.runningShards }, (_, each) => each).filter(
    (each) => each !== shard,
  );
  const session = shares.sessions.open(groupId, memberId, sessionsOf(peer, services));
  let count = shares.sessions.size;
  const oneDone = countdown(others.length, () => {
    const fits = count <= services.config().values.number('group.share.max.share.sessions');
    if (!fits) shares.sessions.remove(session);
    opened(fits ? session : null);
  });
  for (const other of others) {
    shares.ask(other, { kind: 'share', step: 'opened', groupId, memberId }, (sessionCount) => {
      count += sessionCount ?? 0;
      oneDone();
    });
  }
}

/** A share session that moves to another shard. Its acquired records stay with the owners of their partitions. */
export interface MovedShareSession extends Pick<MemberSession, 'groupId' | 'memberId' | 'nextEpoch'> {
  readonly partitions: readonly SessionPartition[];
}

/** Completes the ShareFetch that waits on this connection, if there is one. */
export function stopShareFetch(peer: Peer): void {
  for (const session of sessionsOfPeers.get(peer) ?? []) session.stopFetch?.();
}

/** Removes the sessions of a connection that has no request in flight, and releases no records. */
export function takeShareSessions(peer: Peer, { shares }: BrokerServices): MovedShareSession[] {
  return [...(sessionsOfPeers.get(peer) ?? [])].map((session) => {
    shares.sessions.remove(session);
    const { groupId, memberId, nextEpoch, partitions } = session;
    return { groupId, memberId, nextEpoch, partitions: [...partitions.values()] };
  });
}

/** Continues a session of another shard. If there is no room for its partitions it ends, and the member opens another. */
export function adoptShareSession(moved: MovedShareSession, peer: Peer, services: BrokerServices): void {
  const { sessions } = services.shares;
  const { groupId, memberId } = moved;
  // The member has opened a newer session in the meantime.
  if (sessions.get(groupId, memberId) !== undefined) return;
  const session = sessions.open(groupId, memberId, sessionsOf(peer, services));
  session.nextEpoch = moved.nextEpoch;
  if (!sessions.adoptPartitions(session, moved.partitions)) endSession(services, session);
}

function sessionsOf(peer: Peer, services: BrokerServices): Set<MemberSession> {
  const known = sessionsOfPeers.get(peer);
  if (known !== undefined) return known;
  const sessions = new Set<MemberSession>();
  sessionsOfPeers.set(peer, sessions);
  peer.endSessions = () => {
    for (const session of [...sessions]) {
      services.shares.countEviction();
      session.stopFetch?.();
      releaseUndelivered(services, session, session.unsent.splice(0).flat());
      endSession(services, session);
    }
  };
  return sessions;
}
