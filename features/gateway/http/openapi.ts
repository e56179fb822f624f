import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import type { Route } from './route.ts';
import { isOptional, type Shape } from './shapes.ts';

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

function describeBody(body: Shape<unknown>, types: readonly string[] = ['application/json']): object {
  const schema = jsonSchemaOf(body);
  return { required: !isOptional(body), content: Object.fromEntries(types.map((type) => [type, { schema }])) };
}

/** Describes the last schema of each pipe. The conversions and checks that JSON Schema cannot express are left out. */
export function jsonSchemaOf(shape: Shape<unknown>): JsonSchema {
  const { $schema: _, ...schema } = toJsonSchema(shape, {
    typeMode: 'output',
    errorMode: 'ignore',
    overrideSchema: ({ valibotSchema: each, jsonSchema }) => {
      if (each.type !== 'map') return simplified(jsonSchema);
      return {
        type: 'object',
        additionalProperties: jsonSchemaOf((each as typeof each & { value: Shape<unknown> }).value),
      };
    },
  });
  return schema;
}

/** Writes "this or null" as a list of types, which generators of clients turn into an optional field. */
function simplified({ required, ...schema }: JsonSchema): JsonSchema {
  const [first, second] = (schema.anyOf ?? []) as JsonSchema[];
  if (second?.type !== 'null') return { ...schema, ...(required?.length && { required }) };
  if (first.type === undefined) return first.anyOf === undefined ? first : schema;
  return { ...first, type: [first.type, 'null' as const].flat(), ...(first.enum && { enum: [...first.enum, null] }) };
}
