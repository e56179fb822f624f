import { refused } from '../../common/schemas/errors.ts';
import { digestOf, guidOf } from '../../common/schemas/guid.ts';
import { normalizeSubject, referredSubject } from '../../common/schemas/subjects.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';
import { type Call, Reply } from '../http/route.ts';
import type { DeletedFilter, Registry } from './registry.ts';

export const registryContentType = 'application/vnd.schemaregistry.v1+json';
/** The content types of the registry's group of routes. */
export const registryContentTypes = {
  contentType: registryContentType,
  otherContentTypes: ['application/vnd.schemaregistry+json', 'application/json'],
};

/** Query parameters shared by several routes. */
export const deletedFlags = { deleted: 'boolean', deletedOnly: 'boolean' } as const;
export const pages = { offset: 'integer', limit: 'integer' } as const;
export const formats = { format: 'string', referenceFormat: 'string' } as const;

/** Fields without a value are left out, because clients expect that. */
export async function described(registry: Registry, stored: SchemaVersion, call: Call<unknown>) {
  const { subject, version, id, schemaType, references, metadata, ruleSet, deleted } = stored;
  const isQualified = call.text('referenceFormat') === 'qualified';
  const wantedTags = call.texts('findTags');
  return {
    subject,
    version,
    id,
    guid: guidOf(digestOf(stored)),
    schemaType: schemaType === 'AVRO' ? undefined : schemaType,
    references: references.length === 0 ? undefined : isQualified ? qualifiedReferences(stored) : references,
    metadata,
    ruleSet,
    schema: await registry.formatted(stored, call.text('format')),
    schemaTags: wantedTags.length === 0 ? undefined : await registry.tagged(stored, wantedTags),
    ts: stored.timestampMs,
    deleted,
  };
}

function qualifiedReferences({ subject: parent, references }: SchemaVersion): SchemaVersion['references'] {
  return references.map((each) => ({ ...each, subject: referredSubject(each.subject, parent) }));
}

/** The subject in the path, or the one that it is an alias of. */
export function subjectOf(call: Call<unknown>, registry: Registry): string {
  return registry.settings.resolveAlias(normalizeSubject(call.part('subject')));
}

/** As `subjectOf`. Throws HttpError if the caller may not read it. */
export async function readableSubjectOf(call: Call<unknown>, registry: Registry): Promise<string> {
  const subject = subjectOf(call, registry);
  await registry.access.require('Read', subject);
  return subject;
}

/** Parses the version in the path. -1 means the latest. Throws HttpError. */
export function versionOf(call: Call<unknown>): number | 'latest' {
  const text = call.part('version').trim();
  if (text.toLowerCase() === 'latest' || text === '-1') return 'latest';
  const version = /^\d{1,10}$/.test(text) ? Number(text) : 0;
  if (version < 1 || version >= 2 ** 31) throw refused.invalidVersion(text);
  return version;
}
export function rawSchema(text: string): Reply {
  return new Reply(200, text, { 'Content-Type': registryContentType });
}

export function deletedOf(call: Call<unknown>): DeletedFilter {
  if (call.flag('deletedOnly')) return 'only';
  return call.flag('deleted') ? 'with' : 'without';
}

export function page<Item>(call: Call<unknown>, items: readonly Item[]): Item[] {
  const offset = Math.max(0, call.count('offset') ?? 0);
  const limit = call.count('limit') ?? -1;
  return items.slice(offset, limit < 0 ? undefined : offset + limit);
}
