import type { ThreadIndex } from '../../base/brands.ts';
import type { Access } from '../../security/access.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { byOwner, locateSharePartition, type Placed } from './share-owners.ts';
import type { MemberSession, SessionPartition } from './share-sessions.ts';

export interface RankedPartition extends Placed<SessionPartition> {
  /** Its index among the session's partitions that this node leads. */
  readonly rank: number;
}

/** The partitions of a share session that one shard owns. */
export interface SharePart {
  readonly owner: ThreadIndex;
  readonly placed: readonly RankedPartition[];
  /** The owner has got the list, so fetches need not repeat it. */
  isKnownToOwner: boolean;
}

/** Where the partitions of a share session are, and what that depends on. */
export interface ShareRoutes {
  /** Names these lists to their owners. */
  readonly id: number;
  readonly placed: readonly RankedPartition[];
  readonly parts: readonly SharePart[];
  readonly refused: ReadonlyMap<SessionPartition, number>;
  readonly access: Access;
  readonly aclVersion: number | undefined;
  readonly placementVersion: number;
}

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
