/** The content of the source's registry, read with the requests that all registries of this kind support. */

import pMap from 'p-map';
import * as v from 'valibot';
import * as shape from '#engine/base/json-shapes.ts';
import { decodeRecord } from '../../common/schemas/stored-records.ts';
import { defaultContext, normalizeSubject, splitSubject, subjectIn } from '../../common/schemas/subjects.ts';
import type { Config, SchemaVersion } from '../../common/schemas/types.ts';
import type { Findings } from './findings.ts';
import type { RegistryClient } from './registry-client.ts';

const requestsAtOnce = 8;
/** The limit on the total length of all schemas, which are kept in memory. */
const maxTotalLength = 256 * 1024 * 1024;

const versionNumbers = v.array(shape.whole(1));
const withIdRange = shape.fields<Pick<RegistryContent, 'idRangeStart'>>({
  idRangeStart: v.optional(shape.whole(1)),
});
const anyObject = shape.mapOf(v.unknown());

export interface RegistryContent {
  readonly versions: SchemaVersion[];
  /** By subject or context; null where the source has no settings. The default context has the empty name. */
  readonly configs: Map<string, Config | null>;
  /** Where the source's new IDs begin, if it has been the destination of a mirror itself. */
  readonly idRangeStart?: number | undefined;
}

type Versions = ReadonlyMap<number, SchemaVersion>;

export class SourceSchemas {
  /** By subject. A version does not change, so it is read only once. */
  private readonly known = new Map<string, Versions>();
  private totalLength = 0;

  async read(registry: RegistryClient, findings: Findings): Promise<RegistryContent> {
    const listed = await registry.get('/subjects?deleted=true', v.array(v.string()));
    if (listed === null) throw new Error("the source's registry responds to GET /subjects with status 404");
    const subjects = new Set(listed.map(normalizeSubject));
    for (const subject of this.known.keys()) if (!subjects.has(subject)) this.known.delete(subject);
    this.totalLength = 0;
    const content: RegistryContent = { versions: [], configs: new Map() };
    await pMap(
      subjects,
      async (subject) => {
        for (const version of await this.readSubject(registry, subject, findings)) content.versions.push(version);
      },
      { concurrency: requestsAtOnce },
    );
    const contexts = [defaultContext, ...[...subjects].map((subject) => splitSubject(subject).context)];
    const scopes = new Set([...contexts.map((context) => subjectIn(context, '')), ...subjects]);
    await pMap(
      scopes,
      async (scope) => {
        const fields = await registry.get(scope === '' ? '/config' : `/config/${encodeURIComponent(scope)}`, anyObject);
        const record = fields && decoded({ keytype: 'CONFIG', subject: scope }, fields);
        if (typeof record === 'string') findings.block(`The settings of subject ${scope} are not copied: ${record}.`);
        else content.configs.set(scope, record?.kind === 'config' ? record.value : null);
      },
      { concurrency: requestsAtOnce },
    );
    // Other registries ignore the parameter.
    return { ...content, idRangeStart: (await registry.get('/config?idRange=true', withIdRange))?.idRangeStart };
  }

  private async readSubject(registry: RegistryClient, subject: string, findings: Findings): Promise<SchemaVersion[]> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions`;
    // In this order, a concurrently registered version is not mistaken for a deleted one.
    const all = (await registry.get(`${path}?deleted=true`, versionNumbers)) ?? [];
    const active = new Set(await registry.get(path, versionNumbers));
    const read = async (version: number): Promise<SchemaVersion | undefined> => {
      const fields = await registry.get(`${path}/${version}?deleted=true`, anyObject);
      const record = fields === null ? 'it is gone' : decoded({ keytype: 'SCHEMA', subject, version }, fields);
      const value = typeof record !== 'string' && record?.kind === 'schema' ? record.value : null;
      if (value?.subject === subject) return { ...value, version };
      if (value !== null)
        findings.skip(`Subject ${subject} is not copied, because it is an alias of ${value.subject}.`);
      else findings.block(`Version ${version} of subject ${subject} is not copied: ${record}.`);
      return undefined;
    };
    const known = this.known.get(subject);
    const versions = new Map<number, SchemaVersion>();
    // A hard-deleted subject reuses its version numbers, so reread known versions from the latest down until one has an
    // unchanged ID.
    let isUnchanged = false;
    for (const number of all.toSorted((a, b) => b - a)) {
      const before = known?.get(number);
      const version: SchemaVersion | undefined = (isUnchanged ? before : undefined) ?? (await read(number));
      if (version === undefined) continue;
      isUnchanged ||= version.id === before?.id;
      versions.set(number, { ...version, deleted: !active.has(number) });
      this.totalLength += version.schema.length;
      if (this.totalLength > maxTotalLength) throw new Error("the source's registry has more than 256 MiB of schemas");
    }
    this.known.set(subject, versions);
    return [...versions.values()];
  }
}

/**
 * The REST API uses the same fields as the stored records, so their decoder validates them. Returns a message on
 * failure.
 */
function decoded(key: object, value: object): ReturnType<typeof decodeRecord> | string {
  try {
    return decodeRecord(JSON.stringify(key), JSON.stringify(value));
  } catch (error) {
    return (error as Error).message;
  }
}
