import { HttpError } from '../../common/http-error.ts';
import { defaultContext } from '../../common/schemas/subjects.ts';
import { type Call, Reply, type Route } from '../http/route.ts';
import type { Registry } from './registry.ts';
import { page, pages } from './responses.ts';

export function contextRoutes(registry: () => Promise<Registry>): Route[] {
  return [
    {
      method: 'GET',
      path: '/contexts',
      summary: 'All contexts',
      query: { contextPrefix: 'string', ...pages },
      handle: async (call) => {
        const all = [defaultContext, ...(await registry()).state.contexts];
        return page(
          call,
          all.filter((context) => context.startsWith(call.text('contextPrefix') ?? '')),
        );
      },
    },
    {
      method: 'DELETE',
      path: '/contexts/:name',
      summary: 'Deletes a context that has no subjects',
      handle: async (call) => {
        await (await registry()).deleteContext(nameOf(call.part('name')));
        return new Reply(204, null);
      },
    },
  ];
}

/** Paths whose per-subject variant already handles contexts. */
const withoutSubject = ['/config', '/mode'];

/**
 * Mounts the routes under `/contexts/NAME`, so that clients without context support can select one in the registry URL.
 */
export function inEachContext(routes: readonly Route[]): Route[] {
  return routes
    .filter(({ path }) => !withoutSubject.includes(path))
    .flatMap((route) => {
      const handle = (call: Call): unknown => route.handle(inContext(call));
      const scope = /^(\/config|\/mode)\/:subject$/.exec(route.path)?.[1];
      const paths = scope === undefined ? [route.path] : [route.path, scope];
      return paths.map((path) => ({ ...route, path: `/contexts/:context${path}`, handle }));
    });
}

function inContext(call: Call): Call {
  const name = nameOf(call.part('context'));
  const prefix = name === defaultContext ? '' : `:${name}:`;
  const qualified = (subject: string): string => (/^:[.*]/.test(subject) ? subject : `${prefix}${subject}`);
  const isSubject = (parameter: string): boolean => parameter === 'subject' || parameter === 'subjectPrefix';
  return {
    ...call,
    part: (part) => (part === 'subject' ? qualified(call.part(part)) : call.part(part)),
    text: (parameter) => (isSubject(parameter) ? qualified(call.text(parameter) ?? '') : call.text(parameter)),
  };
}

/** Clients write `.name`, `:.name:` or `name`. */
function nameOf(context: string): string {
  const name = context.replace(/^:|:$/g, '').replace(/^(?!\.)/, '.');
  if (name.includes(':')) throw new HttpError(400, `Context name '${name}' cannot contain a colon`);
  return name;
}
