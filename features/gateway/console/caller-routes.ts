import { Reply, type Route } from '../http/route.ts';
import type { ConsoleServices } from './services.ts';

/** Reports the caller's identity. */
export function callerRoutes({ caller }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/console/api/user',
      summary: "The caller's authenticated name, and whether the caller may make changes",
      handle: () => {
        const { user, ...rest } = caller();
        return { name: user, ...rest };
      },
    },
    {
      method: 'POST',
      path: '/console/api/log-out',
      onlyReads: true,
      summary: 'Makes a browser clear its cached credentials',
      handle: () => new Reply(204, null, { 'Clear-Site-Data': '"cookies"' }),
    },
  ];
}
