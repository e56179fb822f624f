import { refused } from '../../common/schemas/errors.ts';
import { splitSubject } from '../../common/schemas/subjects.ts';
import { ruleKinds, type SchemaVersion, schemaTypes } from '../../common/schemas/types.ts';
import { jsonList } from '../http/json-list.ts';
import { type Call, Reply, type Route } from '../http/route.ts';
import type { Registry } from './registry.ts';
import { deletedOf, described, formats, page, pages, rawSchema, registryContentType } from './responses.ts';

/** Routes for schemas without regard to subjects. */
export function schemaRoutes(registry: () => Promise<Registry>): Route[] {
  return [
    ...idRoutes(registry),
    {
      method: 'GET',
      path: '/schemas',
      summary: 'All schemas of a context',
      query: {
        subjectPrefix: 'string',
        deleted: 'boolean',
        latestOnly: 'boolean',
        ruleType: 'string',
        aliases: 'boolean',
        ...pages,
      },
      handle: async (call) => {
        const known = await registry();
        const prefix = call.text('subjectPrefix') ?? '';
        const names = [...known.state.subjects, ...known.state.scopesWithConfig];
        const readable = new Set(await known.access.readableSubjects(names));
        const isReadable = (subject: string): boolean => readable.has(subject);
        const aliases = call.flag('aliases') ? known.settings.aliases(prefix) : new Map<string, string[]>();
        const aliased =
          aliases.size === 0 ? [] : known.subjects(':*:', deletedOf(call)).filter((each) => aliases.has(each));
        const subjects = [...new Set([...known.subjects(prefix, deletedOf(call)), ...aliased])]
          .filter(isReadable)
          .sort();
        const ruleType = call.text('ruleType') ?? '';
        const found = subjects.flatMap((subject) => {
          const versions = known.versions(subject, deletedOf(call));
          return call.flag('latestOnly') ? versions.slice(-1) : versions;
        });
        const wanted = ruleType === '' ? found : found.filter((each) => hasRule(each, ruleType));
        const list = jsonList(page(call, wanted), async (each) => ({
          ...(await described(known, each, call)),
          aliases: aliases.get(each.subject)?.filter(isReadable),
        }));
        return new Reply(200, list, { 'Content-Type': registryContentType });
      },
    },
    {
      method: 'GET',
      path: '/schemas/types',
      isPublic: true,
      summary: 'The supported schema types',
      handle: () => schemaTypes,
    },
    {
      method: 'GET',
      path: '/schemas/guids/:guid',
      summary: 'The schema with a guid. The guid is the same in every registry',
      query: formats,
      handle: async (call) => {
        const known = await registry();
        const found = await known.readableByGuid(call.part('guid'));
        const { subject: _, version: __, id: ___, ...schema } = await described(known, found, call);
        return schema;
      },
    },
    {
      method: 'GET',
      path: '/schemas/guids/:guid/ids',
      summary: 'The ids that a schema has, by context',
      handle: async (call) => {
        const known = await registry();
        const ids = known.state.idsOfGuid(call.part('guid'));
        if (ids.length > 0) await known.readableByGuid(call.part('guid'));
        return ids;
      },
    },
  ];
}

function hasRule({ ruleSet = {} }: SchemaVersion, ruleType: string): boolean {
  return ruleKinds.some((kind) => ruleSet[kind]?.some(({ type }) => type === ruleType));
}

function idRoutes(registry: () => Promise<Registry>): Route[] {
  const find = async (call: Call): Promise<[Registry, SchemaVersion]> => {
    const known = await registry();
    return [known, await known.readableById(idOf(call), known.settings.resolveAlias(call.text('subject') ?? ''))];
  };
  const users = async (call: Call): Promise<SchemaVersion[]> => {
    const [known, { id, subject }] = await find(call);
    const all = await known.access.readableVersions(known.state.withId(splitSubject(subject).context, id));
    return all.filter(({ deleted }) => !deleted || call.flag('deleted'));
  };
  return [
    {
      method: 'GET',
      path: '/schemas/ids/:id',
      summary: 'The schema with an id',
      query: { subject: 'string', ...formats, findTags: 'string', fetchMaxId: 'boolean' },
      handle: async (call) => {
        const [known, found] = await find(call);
        const { id: _, subject, version, ...schema } = await described(known, found, call);
        return {
          // A client that names a subject also wants to know the version.
          ...(call.text('subject') !== undefined && { subject, version }),
          ...schema,
          ...(call.flag('fetchMaxId') && { maxId: known.state.highestId(splitSubject(subject).context) }),
        };
      },
    },
    {
      method: 'GET',
      path: '/schemas/ids/:id/schema',
      summary: 'The text of the schema with an id',
      query: { subject: 'string', format: 'string' },
      handle: async (call) => {
        const [known, found] = await find(call);
        return rawSchema(await known.formatted(found, call.text('format')));
      },
    },
    {
      method: 'GET',
      path: '/schemas/ids/:id/subjects',
      summary: 'Subjects that use the schema with an id',
      query: { subject: 'string', deleted: 'boolean', ...pages },
      handle: async (call) => page(call, [...new Set((await users(call)).map(({ subject }) => subject))]),
    },
    {
      method: 'GET',
      path: '/schemas/ids/:id/versions',
      summary: 'Subjects and versions that use the schema with an id',
      query: { subject: 'string', deleted: 'boolean', ...pages },
      handle: async (call) =>
        page(
          call,
          (await users(call)).map(({ subject, version }) => ({ subject, version })),
        ),
    },
  ];
}

function idOf(call: Call): number {
  const text = call.part('id');
  if (!/^\d{1,10}$/.test(text)) throw refused.schemaNotFound(text);
  return Number(text);
}
