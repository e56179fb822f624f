/** The records that give this cluster's registry the source's schemas, with the same IDs. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { digestKeyOf } from '../../common/schemas/guid.ts';
import { Settings } from '../../common/schemas/settings.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import type { StoredRecord } from '../../common/schemas/stored-records.ts';
import { defaultContext, referredSubject, splitSubject } from '../../common/schemas/subjects.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';
import type { RegistryContent } from './source-schemas.ts';

export interface SchemaPlan {
  readonly records: readonly StoredRecord[];
  /** The versions that are not copied, each with the reason. */
  readonly conflicts: ReadonlyMap<SchemaVersion, string>;
}

function isSameSchema(a: SchemaVersion, b: SchemaVersion): boolean {
  return a.schemaType === b.schemaType && digestKeyOf(a) === digestKeyOf(b);
}

function conflictOf(state: RegistryState, source: SchemaVersion): string | null {
  const { subject, version, id } = source;
  const local = state.version(subject, version);
  if (local !== undefined && local.id !== id) return `it has the ID ${local.id} here, and ${id} at the source`;
  const [user] = state.withId(splitSubject(subject).context, id);
  if (user === undefined || isSameSchema(user, source)) return null;
  return `its ID ${id} belongs to another schema here, in subject ${user.subject}`;
}

function conflictsOf(state: RegistryState, versions: readonly SchemaVersion[]): Map<SchemaVersion, string> {
  const conflicts = new Map<SchemaVersion, string>();
  const referrers = new Map<string, SchemaVersion[]>();
  for (const each of versions) {
    const conflict = conflictOf(state, each);
    if (conflict !== null) conflicts.set(each, conflict);
    for (const { subject, version } of each.references) {
      const key = `${version} ${referredSubject(subject, each.subject)}`;
      if (referrers.get(key)?.push(each) === undefined) referrers.set(key, [each]);
    }
  }
  // The iteration includes the entries that it adds.
  for (const { subject, version } of conflicts.keys()) {
    for (const referrer of referrers.get(`${version} ${subject}`) ?? []) {
      if (!conflicts.has(referrer)) conflicts.set(referrer, `it refers to version ${version} of subject ${subject}`);
    }
  }
  return conflicts;
}

/** Never replaces a schema or deletes one permanently, because records may use its ID. */
export function planSchemas(state: RegistryState, { versions, configs }: RegistryContent): SchemaPlan {
  const conflicts = conflictsOf(state, versions);
  const changed = versions
    .filter((each) => !conflicts.has(each) && state.version(each.subject, each.version)?.deleted !== each.deleted)
    // References come before the schemas that use them.
    .sort((a, b) => a.id - b.id || a.version - b.version);
  const contexts = new Set(changed.map(({ subject }) => splitSubject(subject).context));
  const records: StoredRecord[] = [];
  for (const context of contexts) {
    if (context !== defaultContext && !state.hasContextRecord(context))
      records.push({ kind: 'context', context, isThere: true });
  }
  for (const value of changed) records.push({ kind: 'schema', subject: value.subject, version: value.version, value });
  const contested = new Set([...conflicts.keys()].map(({ subject }) => subject));
  const settings = new Settings(state);
  for (const [subject, value] of configs) {
    // The second form has the defaults that a registry adds to its responses.
    const forms = [state.config(subject) ?? null, settings.configOf(subject)];
    if (contested.has(subject) || forms.some((form) => isDeepStrictEqual(form, value))) continue;
    records.push({ kind: 'config', subject, value });
  }
  return { records, conflicts };
}
