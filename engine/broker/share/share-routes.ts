import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { byOwner, locateSharePartition } from './share-owners.ts';
import type { MemberSession, RankedPartition, SessionPartition, ShareRoutes } from './share-sessions.ts';

/** The session keeps its routes until its partitions, the ACLs or the owners change, or until a partition fails. */
export function routesOf(session: MemberSession, { access, peer }: Request, services: BrokerServices): ShareRoutes {
  const [aclVersion, placementVersion] = [peer.authorizer?.version, services.placement.version];
  const known = session.routes;
  if (known?.access === access && known.aclVersion === aclVersion && known.placementVersion === placementVersion)
    return known;
  const refused = new Map<SessionPartition, number>();
  const placed: RankedPartition[] = [];
  for (const about of session.partitions.values()) {
    if (about.isForgotten) continue;
    const place = locateSharePartition(services, about, access);
    if (typeof place === 'number') refused.set(about, place);
    else placed.push({ place, about, rank: placed.length });
  }
  const id = services.shares.sessions.nextFetchId(services.shard, services.shards);
  const parts = [...byOwner(placed)].map(([owner, own]) => ({ owner, placed: own, isKnownToOwner: false }));
  session.routes = { id, placed, parts, refused, access, aclVersion, placementVersion };
  return session.routes;
}
