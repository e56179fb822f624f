import { isInvalid, refused } from '../../common/schemas/errors.ts';
import { isSubjectName, normalizeSubject, splitSubject } from '../../common/schemas/subjects.ts';
import { type Config, modes } from '../../common/schemas/types.ts';
import { text } from '../http/jackson-shapes.ts';
import { type Call, type Route, withBody } from '../http/route.ts';
import { openObject, settable, type ValueOf } from '../http/shapes.ts';
import type { Registry } from './registry.ts';
import { parseLookupSchema, type SchemaFields, schemaShape } from './request-fields.ts';
import { readableSubjectOf, versionOf } from './responses.ts';
import { configOf, configShape } from './settings-fields.ts';

/** Compatibility levels and modes, global or for a subject; and checks of schemas that are not registered yet. */
export function settingsRoutes(registry: () => Promise<Registry>): Route[] {
  return [...configRoutes(registry), ...modeRoutes(registry), ...compatibilityRoutes(registry)];
}

const defaultToGlobal = { defaultToGlobal: 'boolean' } as const;

function configRoutes(registry: () => Promise<Registry>): Route[] {
  const get = async (call: Call): Promise<Config> => {
    const { settings, access } = await registry();
    const scope = await readableScope(call, access);
    const config = call.flag('defaultToGlobal') ? settings.configFor(scope) : settings.configOf(scope);
    if (config === undefined) throw refused.noConfig(scope);
    return config;
  };
  const put = async (call: Call<ValueOf<typeof configShape>>): Promise<unknown> => {
    const changes = configOf(await call.body());
    const { compatibilityLevel, ...others } = await (await registry()).setConfig(checkedScope(call), changes);
    return { ...others, compatibility: compatibilityLevel };
  };
  const remove = async (call: Call): Promise<Config> => (await registry()).setConfig(scopeOf(call), null);
  return [
    {
      method: 'GET',
      path: '/config',
      summary: 'The global settings. `idRange` adds where new IDs begin, if a mirror has given this registry a range',
      query: { ...defaultToGlobal, idRange: 'boolean' },
      handle: async (call) => {
        const { idRangeStart } = (await registry()).state;
        return { ...(await get(call)), ...(call.flag('idRange') && idRangeStart !== null && { idRangeStart }) };
      },
    },
    withBody(configShape, { method: 'PUT', path: '/config', summary: 'Changes the global settings', handle: put }),
    { method: 'DELETE', path: '/config', summary: 'Resets the global settings', handle: remove },
    {
      method: 'GET',
      path: '/config/:subject',
      summary: 'The settings of a subject',
      query: defaultToGlobal,
      handle: get,
    },
    withBody(configShape, {
      method: 'PUT',
      path: '/config/:subject',
      summary: 'Changes the settings of a subject',
      handle: put,
    }),
    { method: 'DELETE', path: '/config/:subject', summary: 'Resets the settings of a subject', handle: remove },
  ];
}

const modeShape = openObject({ mode: settable(text) });

function modeRoutes(registry: () => Promise<Registry>): Route[] {
  const get = async (call: Call): Promise<unknown> => {
    const { settings, access } = await registry();
    const scope = await readableScope(call, access);
    const mode = call.flag('defaultToGlobal') ? settings.modeFor(scope) : settings.modeOf(scope);
    if (mode === undefined) throw refused.noMode(scope);
    return { mode };
  };
  const put = async (call: Call<ValueOf<typeof modeShape>>): Promise<unknown> => {
    const { mode } = await call.body();
    const found = mode === null ? null : modes.find((each) => each === mode?.toUpperCase());
    if (found === undefined) throw refused.invalidMode(modes);
    await (await registry()).setMode(checkedScope(call), found, call.flag('force'));
    return { mode: found };
  };
  const remove = async (call: Call): Promise<unknown> => {
    return { mode: await (await registry()).resetMode(scopeOf(call), call.flag('recursive')) };
  };
  const force = { force: 'boolean' } as const;
  const recursive = { recursive: 'boolean' } as const;
  return [
    { method: 'GET', path: '/mode', summary: 'The global mode', query: defaultToGlobal, handle: get },
    withBody(modeShape, {
      method: 'PUT',
      path: '/mode',
      summary: 'Changes the global mode',
      query: force,
      handle: put,
    }),
    { method: 'DELETE', path: '/mode', summary: 'Resets the global mode', query: recursive, handle: remove },
    { method: 'GET', path: '/mode/:subject', summary: 'The mode of a subject', query: defaultToGlobal, handle: get },
    withBody(modeShape, {
      method: 'PUT',
      path: '/mode/:subject',
      summary: 'Changes the mode of a subject',
      query: force,
      handle: put,
    }),
    {
      method: 'DELETE',
      path: '/mode/:subject',
      summary: 'Resets the mode of a subject',
      query: recursive,
      handle: remove,
    },
  ];
}

function compatibilityRoutes(registry: () => Promise<Registry>): Route[] {
  const check = async (call: Call<SchemaFields>, isForAll: boolean): Promise<unknown> => {
    const body = await call.body();
    const known = await registry();
    const subject = await readableSubjectOf(call, known);
    const active = known.state.versions(subject).filter(({ deleted }) => !deleted);
    const wanted = isForAll ? undefined : versionOf(call);
    const compared =
      wanted === 'latest' ? active.slice(-1) : active.filter(({ version }) => isForAll || version === wanted);
    if (typeof wanted === 'number' && compared.length === 0) throw refused.versionNotFound(wanted);
    try {
      const messages = await known.incompatibilities(subject, parseLookupSchema(body), compared);
      return { is_compatible: messages.length === 0, ...(call.flag('verbose') && { messages }) };
    } catch (error) {
      // In verbose mode, an invalid schema is reported as a message instead of an error.
      if (!isInvalid(error) || !call.flag('verbose')) throw error;
      return { is_compatible: false, messages: [error.message] };
    }
  };
  const query = { normalize: 'boolean', verbose: 'boolean' } as const;
  const path = '/compatibility/subjects/:subject/versions';
  return [
    withBody(schemaShape, {
      method: 'POST',
      path,
      onlyReads: true,
      summary: 'Whether a schema could be registered now',
      query,
      handle: (call) => check(call, true),
    }),
    withBody(schemaShape, {
      method: 'POST',
      path: `${path}/:version`,
      onlyReads: true,
      summary: 'Whether a schema is compatible with this version',
      query,
      handle: (call) => check(call, false),
    }),
  ];
}

/** Empty for the global settings. */
function scopeOf(call: Call<unknown>): string {
  return normalizeSubject(call.part('subject'));
}

/** Every caller may read the settings that apply to all subjects. Throws HttpError. */
async function readableScope(call: Call<unknown>, access: Registry['access']): Promise<string> {
  const scope = scopeOf(call);
  if (splitSubject(scope).name !== '') await access.require('Read', scope);
  return scope;
}

/** Throws HttpError for an invalid subject name. */
function checkedScope(call: Call<unknown>): string {
  const scope = scopeOf(call);
  if (!isSubjectName(scope, true)) throw refused.invalidSubject(scope);
  return scope;
}
