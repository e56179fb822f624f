import assert from 'node:assert/strict';
import type { SchemaLog } from '#features/common/schemas/decision.ts';
import { RegistryState } from '#features/common/schemas/state.ts';
import type { SchemaType } from '#features/common/schemas/types.ts';
import { makeApplication } from '#features/gateway/http/application.ts';
import { Registry } from '#features/gateway/registry/registry.ts';
import { registryRoutes } from '#features/gateway/registry/routes.ts';
import { outcomeOf } from '#features/gateway/registry/schema-outcome.ts';
import type { SchemaTask } from '#features/gateway/registry/schema-tasks.ts';
import type { OffloadTask } from '#features/gateway/registry/schemas.ts';
import type { SubjectAcls } from '#features/gateway/registry/subject-access.ts';

/** An in-memory registry. `longTasks` records the tasks that it offloaded. */
export function registryWith(longWork: OffloadTask = elsewhere, acls: SubjectAcls | null = null) {
  const state = new RegistryState();
  const longTasks: SchemaTask[] = [];
  const log: SchemaLog = {
    write: async (decide) => {
      const { records, response } = decide();
      for (const each of records) state.apply(each);
      return response;
    },
  };
  const registry = new Registry(
    state,
    log,
    (task) => {
      longTasks.push(task);
      return longWork(task);
    },
    acls,
  );
  const register = async (subject: string, schemaType: SchemaType, schema: string) =>
    (await registry.register(subject, { content: { schemaType, schema, references: [] }, normalize: false })).id;
  return { registry, register, longTasks };
}

export async function elsewhere(task: SchemaTask): Promise<readonly string[]> {
  const outcome = outcomeOf(task);
  assert.ok('texts' in outcome, JSON.stringify(outcome));
  return outcome.texts;
}

/** Serves the routes of an in-memory registry. `ask` returns the response's JSON. */
export function registryOverHttp(acls: SubjectAcls | null = null) {
  const { registry } = registryWith(elsewhere, acls);
  const respond = makeApplication({
    groups: [{ routes: registryRoutes(async () => registry), contentType: 'application/json' }],
    maxBodyBytes: 10_000,
    failed: (error) => assert.fail(String(error)),
  });
  const ask = async (method: string, path: string, body?: object): Promise<unknown> => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const text = await (await respond(new Request(`http://registry${path}`, { method, ...sent }))).text();
    return text === '' ? undefined : JSON.parse(text);
  };
  /** The code of a rejection; undefined if the request was accepted. */
  const codeOf = async (...request: Parameters<typeof ask>): Promise<unknown> =>
    ((await ask(...request)) as { readonly error_code?: number } | undefined)?.error_code;
  return { registry, ask, codeOf };
}
