import { Reply, type Route } from '../http/route.ts';
import type { ConsoleServices } from './services.ts';

/** Who the caller is. */
export function callerRoutes({ caller }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/console/api/user',
      summary: 'The name with which the caller is authenticated, and whether the gateway takes changes from it',
      handle: () => {
        const { user, ...rest } = caller();
        return { name: user, ...rest };
      },
    },
    {
      method: 'POST',
      path: '/console/api/log-out',
      onlyReads: true,
      summary: 'Makes a browser forget the name and password that it sends',
      handle: () => new Reply(204, null, { 'Clear-Site-Data': '"cookies"' }),
    },
  ];
}
