import { refused } from '../../common/schemas/errors.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';
import { type Call, type Route, withBody } from '../http/route.ts';
import { associationRoutes } from './association-routes.ts';
import { contextRoutes, inEachContext } from './context-routes.ts';
import type { Registry } from './registry.ts';
import { parseLookupSchema, registrationOf, type SchemaFields, schemaShape } from './request-fields.ts';
import {
  deletedFlags,
  deletedOf,
  described,
  formats,
  page,
  pages,
  rawSchema,
  readableSubjectOf,
  subjectOf,
  versionOf,
} from './responses.ts';
import { schemaRoutes } from './schema-routes.ts';
import { settingsRoutes } from './settings-routes.ts';
import { tagRoute } from './tag-route.ts';

/** `registry` resolves once it has caught up with all earlier writes. */
export function registryRoutes(registry: () => Promise<Registry>): Route[] {
  const routes = [
    ...subjectRoutes(registry),
    registrationRoute(registry),
    tagRoute(registry),
    ...versionRoutes(registry),
    ...schemaRoutes(registry),
    ...settingsRoutes(registry),
    ...associationRoutes(registry),
    ...contextRoutes(registry),
  ];
  return [...routes, ...inEachContext(routes)];
}

function subjectRoutes(registry: () => Promise<Registry>): Route[] {
  return [
    {
      method: 'GET',
      path: '/subjects',
      summary: 'Names of all subjects',
      query: { subjectPrefix: 'string', ...deletedFlags, ...pages },
      handle: async (call) => {
        const known = await registry();
        const subjects = known.subjects(call.text('subjectPrefix') ?? ':*:', deletedOf(call));
        return page(call, await known.access.readableSubjects(subjects));
      },
    },
    withBody(schemaShape, {
      method: 'POST',
      path: '/subjects/:subject',
      onlyReads: true,
      summary: 'Looks up whether a subject has a schema',
      query: { normalize: 'boolean', deleted: 'boolean', ...formats },
      handle: async (call) => {
        const content = parseLookupSchema(await call.body());
        const known = await registry();
        const found = await known.find(
          await readableSubjectOf(call, known),
          content,
          call.flag('normalize'),
          deletedOf(call),
        );
        return described(known, found, call);
      },
    }),
    {
      method: 'DELETE',
      path: '/subjects/:subject',
      summary: 'Deletes a subject: a soft delete first, then a permanent one',
      query: { permanent: 'boolean' },
      handle: async (call) => {
        const known = await registry();
        return known.deleteSubject(subjectOf(call, known), call.flag('permanent'));
      },
    },
    {
      method: 'GET',
      path: '/subjects/:subject/metadata',
      summary: 'The newest version that has these properties in its metadata',
      query: { key: 'string', value: 'string', deleted: 'boolean', ...formats },
      handle: async (call) => {
        const known = await registry();
        const values = call.texts('value');
        const wanted = call.texts('key').map((key, index) => [key, values[index]] as const);
        const found = known
          .versions(await readableSubjectOf(call, known), deletedOf(call))
          .findLast(({ metadata }) => wanted.every(([key, value]) => metadata?.properties?.[key] === value));
        if (found === undefined) throw refused.schemaNotFound();
        return described(known, found, call);
      },
    },
  ];
}

function versionRoutes(registry: () => Promise<Registry>): Route[] {
  const find = async (call: Call): Promise<[Registry, SchemaVersion]> => {
    const known = await registry();
    const [subject, version] = [subjectOf(call, known), versionOf(call)];
    await known.access.requireVersion(subject, version);
    const found = known.version(subject, version, deletedOf(call));
    // The lookup goes on to other contexts, where the version may be one that no readable schema references.
    if (found.subject !== subject) await known.access.requireVersion(found.subject, found.version);
    return [known, found];
  };
  return [
    {
      method: 'GET',
      path: '/subjects/:subject/versions',
      summary: 'Version numbers of a subject',
      query: { ...deletedFlags, deletedAsNegative: 'boolean', ...pages },
      handle: async (call) => {
        const known = await registry();
        const isSigned = call.flag('deletedAsNegative');
        const versions = known.versions(await readableSubjectOf(call, known), isSigned ? 'with' : deletedOf(call));
        return page(
          call,
          versions.map(({ version, deleted }) => (isSigned && deleted ? -version : version)),
        );
      },
    },
    {
      method: 'GET',
      path: '/subjects/:subject/versions/:version',
      summary: 'One version; `latest` is the newest',
      query: { deleted: 'boolean', findTags: 'string', ...formats },
      handle: async (call) => described(...(await find(call)), call),
    },
    {
      method: 'GET',
      path: '/subjects/:subject/versions/:version/schema',
      summary: 'The schema text of a version',
      query: { deleted: 'boolean', format: 'string' },
      handle: async (call) => {
        const [known, found] = await find(call);
        return rawSchema(await known.formatted(found, call.text('format')));
      },
    },
    {
      method: 'GET',
      path: '/subjects/:subject/versions/:version/referencedby',
      summary: 'Ids of the schemas that refer to a version',
      query: { deleted: 'boolean', ...pages },
      handle: async (call) => {
        const known = await registry();
        const { subject, version } = known.version(await readableSubjectOf(call, known), versionOf(call), 'with');
        const referrers = known.state
          .referrers(subject, version)
          .filter(({ deleted }) => !deleted || call.flag('deleted'));
        return page(call, [...new Set(referrers.map(({ id }) => id))]);
      },
    },
    {
      method: 'DELETE',
      path: '/subjects/:subject/versions/:version',
      summary: 'Deletes a version: a soft delete first, then a permanent one',
      query: { permanent: 'boolean' },
      handle: async (call) => {
        const known = await registry();
        return known.deleteVersion(subjectOf(call, known), versionOf(call), call.flag('permanent'));
      },
    },
  ];
}

function registrationRoute(registry: () => Promise<Registry>): Route {
  return withBody<SchemaFields>(schemaShape, {
    method: 'POST',
    path: '/subjects/:subject/versions',
    summary: 'Registers a schema; with `force`, even an incompatible one',
    query: { normalize: 'boolean', force: 'boolean', ...formats },
    handle: async (call) => {
      const flags = { normalize: call.flag('normalize'), force: call.flag('force') };
      const wanted = registrationOf(await call.body(), flags);
      const known = await registry();
      const stored = await known.register(subjectOf(call, known), wanted);
      const { subject: _, ...response } = await described(known, stored, call);
      // Clients that send a descriptor also expect one in the response.
      const isEdited =
        wanted.tagEdits !== undefined ||
        (wanted.propagatesTags === true && (await known.tagged(stored, ['*'])).length > 0);
      const isAsSent = call.text('format') === undefined && wanted.content.schema.trim() !== '' && !isEdited;
      return isAsSent ? { ...response, schema: wanted.content.schema } : response;
    },
  });
}
