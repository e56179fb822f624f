import type { Route } from '../http/route.ts';
import type { Registry } from './registry.ts';
import { pages } from './responses.ts';

/**
 * Newer clients first look up a topic's associated subject. Associations are not supported, so they fall back to the
 * topic name strategy.
 */
export function associationRoutes(registry: () => Promise<Registry>): Route[] {
  const paths = [
    '/associations/subjects/:subject',
    '/associations/resources/:id',
    '/associations/resources/:namespace/:name',
  ];
  return paths.map((path) => ({
    method: 'GET',
    path,
    summary: 'Subjects that are bound to a topic: always none',
    query: { resourceType: 'string', associationType: 'string', lifecycle: 'string', ...pages },
    handle: async () => {
      // The caller must be allowed to read schemas.
      await registry();
      return [];
    },
  }));
}
