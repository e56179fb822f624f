/** The records that give this cluster's registry the source's schemas, with the same IDs. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { digestKeyOf } from '../../common/schemas/guid.ts';
import { idRangeSize } from '../../common/schemas/id-range.ts';
import { Settings } from '../../common/schemas/settings.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import type { StoredRecord } from '../../common/schemas/stored-records.ts';
import { defaultContext, referredSubject, splitSubject } from '../../common/schemas/subjects.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';
import { chooseIdRange } from './schema-ids.ts';
import type { RegistryContent } from './source-schemas.ts';

export interface SchemaPlan {
  readonly records: readonly StoredRecord[];
  /** The versions that are not copied, each with the reason. */
  readonly conflicts: ReadonlyMap<SchemaVersion, string>;
  /** The subjects in which both sides have registered, so that their version numbers differ. */
  readonly diverged: ReadonlySet<string>;
}

function isSameSchema(a: SchemaVersion, b: SchemaVersion): boolean {
  return a.schemaType === b.schemaType && digestKeyOf(a) === digestKeyOf(b);
}

/**
 * The subjects in which both sides have registered while a mirror copied schemas, so that a version number has two IDs.
 * Only such a registry assigns IDs beyond the first range, or reuses a copied ID for the same schema in another subject.
 */
function divergedSubjects(state: RegistryState, { versions, idRangeStart }: RegistryContent): Set<string> {
  const keyOf = ({ subject, id }: SchemaVersion) => `${id} ${splitSubject(subject).context}`;
  let atSource: Map<string, SchemaVersion> | undefined;
  const isOnBothSides = (schema: SchemaVersion): boolean => {
    atSource ??= new Map(versions.map((each) => [keyOf(each), each]));
    const [local] = state.withId(splitSubject(schema.subject).context, schema.id);
    const source = atSource.get(keyOf(schema));
    return local !== undefined && source !== undefined && isSameSchema(local, source);
  };
  const hasDiverged = (subject: string, own: readonly SchemaVersion[]): boolean => {
    const differing = own.flatMap((source) => {
      const local = state.version(subject, source.version);
      return local === undefined || local.id === source.id ? [] : { local, source };
    });
    if (differing.length === 0) return false;
    if ([...own, ...state.versions(subject)].some(({ id }) => id >= idRangeSize)) return true;
    // The source has copied IDs only if it has been the destination of a mirror, as in a failback.
    const hasCopiedIds = idRangeStart !== undefined;
    return differing.some(({ local, source }) => isOnBothSides(local) || (hasCopiedIds && isOnBothSides(source)));
  };
  const bySubject = Map.groupBy(versions, ({ subject }) => subject);
  return new Set(bySubject.keys().filter((subject) => hasDiverged(subject, bySubject.get(subject)!)));
}

function conflictOf(state: RegistryState, source: SchemaVersion, hasDiverged: boolean): string | null {
  const { subject, version, id } = source;
  const local = state.version(subject, version);
  if (local !== undefined && local.id !== id && !hasDiverged)
    return `it has the ID ${local.id} here, and ${id} at the source`;
  const [user] = state.withId(splitSubject(subject).context, id);
  if (user === undefined || isSameSchema(user, source)) return null;
  return `its ID ${id} belongs to another schema here, in subject ${user.subject}`;
}

function conflictsOf(state: RegistryState, versions: readonly SchemaVersion[], diverged: ReadonlySet<string>) {
  const conflicts = new Map<SchemaVersion, string>();
  const referrers = new Map<string, SchemaVersion[]>();
  for (const each of versions) {
    const conflict = conflictOf(state, each, diverged.has(each.subject));
    if (conflict !== null) conflicts.set(each, conflict);
    for (const { subject, version } of each.references) {
      const key = `${version} ${referredSubject(subject, each.subject)}`;
      if (referrers.get(key)?.push(each) === undefined) referrers.set(key, [each]);
    }
  }
  const replaced = versions.filter((each) => {
    const local = state.version(each.subject, each.version);
    return diverged.has(each.subject) && (local === undefined || !isSameSchema(each, local));
  });
  // The iteration includes the entries that it adds.
  const unusable = new Set([...conflicts.keys(), ...replaced]);
  for (const { subject, version } of unusable) {
    for (const referrer of referrers.get(`${version} ${subject}`) ?? []) {
      if (!conflicts.has(referrer)) conflicts.set(referrer, `it refers to version ${version} of subject ${subject}`);
      unusable.add(referrer);
    }
  }
  return conflicts;
}

/** Mirrored records use the IDs of these versions, so they follow their subject's own as soft-deleted versions. */
function renumbered(state: RegistryState, displaced: readonly SchemaVersion[]): SchemaVersion[] {
  const missing = displaced.filter(({ subject, id }) => !state.versions(subject).some((each) => each.id === id));
  return [...Map.groupBy(missing, ({ subject }) => subject)].flatMap(([subject, own]) => {
    const last = state.versions(subject).at(-1)!.version;
    return own
      .sort((a, b) => a.version - b.version)
      .map((each, index) => ({ ...each, version: last + 1 + index, deleted: true }));
  });
}

/** Never replaces a schema or deletes one permanently, because records may use its ID. */
export function planSchemas(state: RegistryState, content: RegistryContent): SchemaPlan {
  const { versions, configs } = content;
  const diverged = divergedSubjects(state, content);
  const conflicts = conflictsOf(state, versions, diverged);
  const { displaced = [], copied = [] } = Object.groupBy(
    versions.filter((each) => !conflicts.has(each)),
    (each) => (diverged.has(each.subject) ? 'displaced' : 'copied'),
  );
  const changed = copied
    .filter((each) => state.version(each.subject, each.version)?.deleted !== each.deleted)
    // References come before the schemas that use them.
    .sort((a, b) => a.id - b.id || a.version - b.version)
    .concat(renumbered(state, displaced));
  const contexts = new Set(changed.map(({ subject }) => splitSubject(subject).context));
  const start = chooseIdRange(state, content);
  const records: StoredRecord[] = start === state.idRangeStart ? [] : [{ kind: 'idRange', start }];
  for (const context of contexts) {
    if (context !== defaultContext && !state.hasContextRecord(context))
      records.push({ kind: 'context', context, isThere: true });
  }
  for (const value of changed) records.push({ kind: 'schema', subject: value.subject, version: value.version, value });
  const contested = new Set([...conflicts.keys()].map(({ subject }) => subject)).union(diverged);
  const settings = new Settings(state);
  for (const [subject, value] of configs) {
    // The second form has the defaults that a registry adds to its responses.
    const forms = [state.config(subject) ?? null, settings.configOf(subject)];
    if (contested.has(subject) || forms.some((form) => isDeepStrictEqual(form, value))) continue;
    records.push({ kind: 'config', subject, value });
  }
  return { records, conflicts, diverged };
}
