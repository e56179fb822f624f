/** The HTTP API of `millrace start --faults`: the same as `broker.faults` and `broker.clock`, for other languages. */
import { type Context, Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { isAllowedHost } from '#engine/io/net/loopback.ts';
import type { AddedFault } from './added-fault.ts';
import type { FaultRule } from './fault-types.ts';
import { FieldReader } from './faults/field-reader.ts';
import type { EmbeddedCluster } from './local-cluster.ts';

const maxBodyBytes = 64 * 1024;

interface Verb {
  readonly fields: readonly string[];
  run(cluster: EmbeddedCluster, given: FieldReader): Promise<unknown>;
}

const moveOptions = (given: FieldReader) => (given.value('to') === undefined ? {} : { to: given.integer('to', 1) });

const verbs: Readonly<Record<string, Verb>> = {
  '/move-leader': {
    fields: ['topic', 'partition', 'to'],
    run: async ({ faults }, given) => ({
      leader: await faults.moveLeader(given.text('topic'), given.integer('partition', 0), moveOptions(given)),
    }),
  },
  '/move-coordinator': {
    fields: ['group', 'to'],
    run: async ({ faults }, given) => ({
      coordinator: await faults.moveCoordinator(given.text('group'), moveOptions(given)),
    }),
  },
  '/rebalance': { fields: ['group'], run: ({ faults }, given) => faults.rebalance(given.text('group')) },
  '/expel': {
    fields: ['group', 'memberId', 'clientId'],
    run: async ({ faults }, given) => {
      const named = ['memberId', 'clientId'].filter((name) => given.value(name) !== undefined);
      const filter = Object.fromEntries(named.map((name) => [name, given.text(name)]));
      return { memberId: await faults.expel(given.text('group'), filter) };
    },
  },
  '/fence-producer': {
    fields: ['transactionalId'],
    run: ({ faults }, given) => faults.fenceProducer(given.text('transactionalId')),
  },
  '/isolate': { fields: ['nodeId'], run: ({ faults }, given) => faults.isolate(given.integer('nodeId', 1)) },
  '/heal': { fields: [], run: ({ faults }) => faults.heal() },
  '/clock/advance': {
    fields: ['ms'],
    run: async ({ clock }, given) => {
      await clock.advance(given.integer('ms', 0, Number.MAX_SAFE_INTEGER));
      return { now: clock.now() };
    },
  },
};

export function faultApi(cluster: EmbeddedCluster): Hono {
  const { faults, clock } = cluster;
  const app = new Hono();
  // The API has no authentication, so web pages in the user's browser must not reach it.
  app.use(async (context, next) => {
    const isLocal = context.req.header('origin') === undefined && isAllowedHost(context.req.header('host'));
    return isLocal ? next() : context.json({ error: 'requests from web pages and other hosts are refused' }, 403);
  });
  const tooLarge = { error: `the body is larger than ${maxBodyBytes} bytes` };
  app.use(bodyLimit({ maxSize: maxBodyBytes, onError: (context) => context.json(tooLarge, 413) }));
  app.onError((error, context) => context.json({ error: error.message }, error instanceof RangeError ? 400 : 409));
  app.notFound((context) => context.json({ error: `there is no ${context.req.method} ${context.req.path}` }, 404));

  const withFault = (use: (fault: AddedFault) => unknown) => async (context: Context) => {
    const fault = faults.added.get(Number(context.req.param('id')));
    if (fault === undefined) return context.json({ error: `there is no fault ${context.req.param('id')}` }, 404);
    await use(fault);
    return context.json(summaryOf(fault));
  };
  app.post('/faults', async (context) =>
    context.json(summaryOf(faults.add((await bodyOf(context)) as FaultRule)), 201),
  );
  app.delete('/faults', (context) => {
    faults.clear();
    return context.json({});
  });
  app.get('/faults/:id', withFault(summaryOf));
  app.get(
    '/faults/:id/triggered',
    withFault(({ triggered }) => triggered),
  );
  app.delete(
    '/faults/:id',
    withFault((fault) => fault.remove()),
  );
  app.get('/clock', (context) => context.json({ now: clock.now() }));
  for (const [path, { fields, run }] of Object.entries(verbs)) {
    app.post(path, async (context) => {
      const given = new FieldReader(await bodyOf(context), 'the body', fields);
      return context.json((await run(cluster, given)) ?? {});
    });
  }
  return app;
}

function summaryOf({ id, count }: AddedFault): object {
  return { id, count };
}

/** Any content type is read as JSON, so that `curl -d` works as it is. */
async function bodyOf(context: Context): Promise<unknown> {
  const text = await context.req.text();
  try {
    return text.trim() === '' ? {} : JSON.parse(text);
  } catch (error) {
    throw new RangeError(`the body is not JSON: ${(error as Error).message}`);
  }
}
