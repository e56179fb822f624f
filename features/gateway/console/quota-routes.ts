import * as v from 'valibot';
import { allQuotas, changeQuotas } from '#client/quotas.ts';
import { RawNumber } from '../http/json-text.ts';
import { Reply, type Route, withBody } from '../http/route.ts';
import { mapOf, object, text } from '../http/shapes.ts';
import type { ConsoleServices } from './services.ts';

const path = '/console/api/quotas';

/** Allows fractions, such as a request percentage of 12.5. */
const limit = v.pipe(
  v.unknown(),
  v.transform((value) =>
    typeof value === 'number' || typeof value === 'bigint' || value instanceof RawNumber ? Number(value) : Number.NaN,
  ),
  v.check((value) => Number.isFinite(value), 'is not a number'),
  v.metadata({ type: 'number' }),
);

const changedQuota = object({ entity: mapOf(v.nullable(text)), limits: mapOf(v.nullable(limit)) });

/** Quotas. An entity is an object such as `{"user": "alice", "client-id": null}`, where null is the default entity. */
export function quotaRoutes({ client }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path,
      summary: 'Quotas of users, client ids and addresses',
      handle: async () => allQuotas(await client()),
    },
    withBody(changedQuota, {
      method: 'PUT',
      path,
      summary: 'Sets the quotas of one entity. Null values remove a quota, and omitted ones are unchanged',
      handle: async (call) => {
        const change = await call.body();
        await changeQuotas(await client(), [change]);
        return new Reply(204, null);
      },
    }),
  ];
}
