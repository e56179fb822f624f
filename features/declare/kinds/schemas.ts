/** Subjects of a schema registry. */
import type { Client } from '#client/client.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { CommandError } from '../../common/command-error.ts';
import type { DeclaredSubject, SchemaVersion } from '../desired-state.ts';
import type { Registry } from '../registry.ts';
import type { ExportSources, PlanContext, Step } from '../steps.ts';

async function compatibilityLevelOf(registry: Registry, name: string): Promise<string | undefined> {
  const found = await registry.find<{ compatibilityLevel?: string }>('GET', `/config/${encodeURIComponent(name)}`);
  return found?.compatibilityLevel ?? undefined;
}

export async function planSchemas({ registry, declared }: PlanContext): Promise<Step[]> {
  if (registry === undefined)
    throw new CommandError('schemas are declared: specify their registry with --registry URL');
  const present = new Set(await registry.call<string[]>('GET', '/subjects'));
  const steps: Step[] = [];
  /** Subjects that will get new versions. Schemas that reference them cannot be validated in advance. */
  const changing = new Set<string>();
  for (const [name, subject] of inDependencyOrder(declared.subjects)) {
    const step = await subjectStep(registry, name, subject, present.has(name), changing);
    if (step !== undefined) steps.push(step);
  }
  // JulieOps never deletes a subject.
  const others = [...present].filter((name) => declared.complete.has('schemas') && !declared.subjects.has(name));
  const histories = new Map<string, { versions: SchemaVersion[] }>();
  for (const name of others) histories.set(name, { versions: await versionsOf(registry, name) });
  for (const [name] of inDependencyOrder(histories).reverse()) {
    steps.push({
      changes: [{ action: 'remove', kind: 'subject', name, details: ['soft delete: records keep their schemas'] }],
      execute: () => registry.call('DELETE', `/subjects/${encodeURIComponent(name)}`),
    });
  }
  return steps;
}

/** Sorts subjects topologically, with referenced subjects first. */
function inDependencyOrder<T extends Pick<DeclaredSubject, 'versions'>>(
  subjects: ReadonlyMap<string, T>,
): [string, T][] {
  const ordered: [string, T][] = [];
  const seen = new Set<string>();
  const visit = (name: string): void => {
    const subject = subjects.get(name);
    if (subject === undefined || seen.has(name)) return;
    seen.add(name);
    for (const { references } of subject.versions) for (const each of references) visit(each.subject);
    ordered.push([name, subject]);
  };
  for (const name of subjects.keys()) visit(name);
  return ordered;
}

async function subjectStep(
  registry: Registry,
  name: string,
  { compatibility, versions }: DeclaredSubject,
  isThere: boolean,
  changing: Set<string>,
): Promise<Step | undefined> {
  const path = encodeURIComponent(name);
  const waits = ({ references }: SchemaVersion): boolean => references.some(({ subject }) => changing.has(subject));
  const missing: SchemaVersion[] = [];
  for (const version of versions) {
    const isKnown =
      isThere &&
      (await hasReferences(registry, version)) &&
      (await registry.find('POST', `/subjects/${path}`, version));
    if (!isKnown) missing.push(version);
  }
  const before = await compatibilityLevelOf(registry, name);
  const level = compatibility === before ? undefined : compatibility;
  if (missing.length === 0 && level === undefined) return undefined;
  const details = missing.map(({ schemaType }) => `a new version (${schemaType})`);
  if (level !== undefined) details.unshift(`compatibility: ${before ?? '(default)'} -> ${level}`);
  const [first] = missing;
  const isChecked = first !== undefined && !waits(first) && (level === undefined || !isThere);
  if (first !== undefined) changing.add(name);
  const setLevel = (to: string | null) => registry.call('PUT', `/config/${path}`, { compatibility: to });
  const register = async (): Promise<void> => {
    for (const version of missing) await registry.call('POST', `/subjects/${path}/versions`, version);
  };
  return {
    changes: [{ action: isThere ? 'change' : 'add', kind: 'subject', name, details }],
    ...(isChecked ? { check: () => checkVersion(registry, name, first) } : {}),
    execute: async () => {
      if (isThere || missing.length < 2) {
        if (level !== undefined) await setLevel(level);
        return register();
      }
      // Earlier versions may have been registered under other compatibility levels.
      await setLevel('NONE');
      const last = compatibility ?? before;
      await register().finally(() => (last ? setLevel(last) : registry.call('DELETE', `/config/${path}`)));
    },
  };
}

async function hasReferences(registry: Registry, { references }: SchemaVersion): Promise<boolean> {
  for (const { subject, version } of references) {
    if (!(await registry.find('GET', `/subjects/${encodeURIComponent(subject)}/versions/${version}`))) return false;
  }
  return true;
}

async function checkVersion(registry: Registry, name: string, version: SchemaVersion): Promise<void> {
  const path = `/compatibility/subjects/${encodeURIComponent(name)}/versions?verbose=true`;
  const verdict = await registry.find<{ is_compatible: boolean; messages?: string[] }>('POST', path, version);
  if (verdict?.is_compatible !== false) return;
  throw new CommandError(`subject ${name} refuses the new version: ${verdict.messages?.join('; ')}`);
}

async function versionsOf(registry: Registry, name: string): Promise<SchemaVersion[]> {
  const path = `/subjects/${encodeURIComponent(name)}/versions`;
  const versions: SchemaVersion[] = [];
  for (const number of await registry.call<number[]>('GET', path)) {
    const found = await registry.call<Partial<SchemaVersion> & { schema: string }>('GET', `${path}/${number}`);
    versions.push({ schemaType: 'AVRO', references: [], ...found });
  }
  return versions;
}

/** A registry creates its topic before it has a schema. A topic that ACLs may hide counts as having one. */
async function mayHaveSchemas(client: Client): Promise<boolean> {
  const { visible, gaps } = await client.admin.listTopics();
  if (!visible.some(({ name }) => name === schemasTopic)) return (await gaps()).length > 0;
  const [end] = await client.admin.offsets([{ topic: schemasTopic, partition: 0, at: 'latest' }]);
  return end!.offset > 0;
}

export async function exportSchemas({ client, registry, omitted }: ExportSources): Promise<object | undefined> {
  if (registry === undefined) {
    if (await mayHaveSchemas(client)) omitted('schemas are left out; --registry URL adds them');
    return undefined;
  }
  const subjects = new Map<string, object>();
  for (const name of (await registry.call<string[]>('GET', '/subjects')).sort()) {
    const versions = (await versionsOf(registry, name)).map(
      ({ schemaType, schema, references, metadata, ruleSet }) => ({
        type: schemaType,
        schema,
        references: references.length === 0 ? undefined : references,
        metadata: metadata ? JSON.stringify(metadata) : undefined,
        ruleSet: ruleSet ? JSON.stringify(ruleSet) : undefined,
      }),
    );
    const compatibility = await compatibilityLevelOf(registry, name);
    subjects.set(name, { compatibility, ...(versions.length === 1 ? versions[0] : { versions }) });
  }
  return subjects;
}
