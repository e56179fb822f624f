import type { Route } from '../http/route.ts';
import { eventRoutes } from './events.ts';
import { consumerRoutes } from './v2/consumer-routes.ts';
import type { Consumers } from './v2/consumers.ts';
import { type RestServices, topicRoutes as topicRoutesV2 } from './v2/topics.ts';
import { aclRoutes } from './v3/acls.ts';
import { clusterRoutes } from './v3/clusters.ts';
import { configRoutes } from './v3/configs.ts';
import { groupRoutes } from './v3/groups.ts';
import { recordRoutes } from './v3/records.ts';
import { topicRoutes } from './v3/topics.ts';

export function routesV2(services: RestServices, consumers: Consumers): Route[] {
  return [...topicRoutesV2(services), ...eventRoutes(services), ...consumerRoutes(services, consumers)];
}

/** Mounted under `/v3`, and under `/kafka/v3` for clients that expect a broker-embedded proxy. */
export function routesV3(services: RestServices): Route[] {
  const all = [
    ...clusterRoutes(services),
    ...configRoutes(services),
    ...topicRoutes(services),
    ...groupRoutes(services),
    ...recordRoutes(services),
    ...aclRoutes(services),
  ];
  return ['/v3', '/kafka/v3'].flatMap((root) => all.map((route) => ({ ...route, path: `${root}${route.path}` })));
}
