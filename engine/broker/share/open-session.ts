import type { Peer } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { endSession, giveBack } from './share-owners.ts';
import type { MemberSession } from './share-sessions.ts';

const sessionsOfPeers = new WeakMap<Peer, Set<MemberSession>>();

/**
 * Opens a session that ends with its connection. The other shards drop an earlier session of the member, and say how
 * many they have. `opened` gets null if that is more than `group.share.max.share.sessions`.
 */
export function openSession(
  groupId: string,
  memberId: string,
  peer: Peer,
  services: BrokerServices,
  opened: (session: MemberSession | null) => void,
): void {
  const { shares, shards, shard } = services;
  const session = shares.sessions.open(groupId, memberId, sessionsOf(peer, services));
  let count = shares.sessions.size;
  let left = shards;
  const counted = (more: unknown): void => {
    count += (more as number | undefined) ?? 0;
    left -= 1;
    if (left > 0) return;
    const fits = count <= services.config().values.number('group.share.max.share.sessions');
    if (!fits) shares.sessions.remove(session);
    opened(fits ? session : null);
  };
  for (let other = 0; other < shards; other++) {
    if (other !== shard) shares.ask(other, { kind: 'share', step: 'opened', groupId, memberId }, counted);
  }
  counted(0);
}

function sessionsOf(peer: Peer, services: BrokerServices): Set<MemberSession> {
  const known = sessionsOfPeers.get(peer);
  if (known !== undefined) return known;
  const sessions = new Set<MemberSession>();
  sessionsOfPeers.set(peer, sessions);
  // The connection stays on the shard that has its sessions.
  peer.home = undefined;
  peer.endSessions = () => {
    for (const session of [...sessions]) {
      services.shares.countEviction();
      session.stopFetch?.();
      giveBack(services, session, session.unsent.splice(0).flat());
      endSession(services, session);
    }
  };
  return sessions;
}
