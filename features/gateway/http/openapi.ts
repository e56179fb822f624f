import type { Route } from './route.ts';

/** Matches path parameters. A colon inside a segment is part of an action name, as in `records:batch`. */
const named = /(?<=\/):([a-z]+)/g;

/** Builds the OpenAPI document for the routes. */
export function openApiOf(routes: readonly Route[], version: string): object {
  const paths = new Map<string, Record<string, object>>();
  for (const route of routes) {
    const path = route.path.replace(named, '{$1}');
    const methods = paths.get(path) ?? {};
    methods[route.method.toLowerCase()] = describeRoute(route);
    paths.set(path, methods);
  }
  const info = {
    title: 'Millrace',
    version,
    description: 'Schema registry, REST proxy and console of a Kafka cluster',
  };
  return { openapi: '3.1.0', info, paths: Object.fromEntries(paths) };
}

function describeRoute({ path, summary, query = {}, body, bodyTypes }: Route): object {
  const inPath = [...path.matchAll(named)].map(([, name]) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } };
  });
  const inQuery = Object.entries(query).map(([name, type]) => ({ name, in: 'query', schema: { type } }));
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(body !== undefined && { requestBody: describeBody(body, bodyTypes) }),
    responses: { default: { description: 'JSON; errors have error_code and message' } },
  };
}

function describeBody(
  { schema, isOptional }: NonNullable<Route['body']>,
  types: readonly string[] = ['application/json'],
): object {
  return {
    required: isOptional !== true,
    content: Object.fromEntries(types.map((type) => [type, { schema }])),
  };
}
