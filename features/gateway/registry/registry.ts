import type { SchemaLog } from '../../common/schemas/decision.ts';
import { refused } from '../../common/schemas/errors.ts';
import { withInheritance } from '../../common/schemas/inheritance.ts';
import { type ConfigChanges, Settings } from '../../common/schemas/settings.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import {
  defaultContext,
  normalizeSubject,
  splitSubject,
  startsWith,
  subjectIn,
} from '../../common/schemas/subjects.ts';
import type { Config, Mode, SchemaContent, SchemaVersion } from '../../common/schemas/types.ts';
import { Deletions } from './deletions.ts';
import { KnownSchemas } from './known-schemas.ts';
import { contentForLookup, NewVersions, type Registration } from './new-versions.ts';
import { isCompiled } from './protobuf/read-schema.ts';
import type { ParsedSchema } from './schema-format.ts';
import { type OffloadTask, Schemas } from './schemas.ts';
import { SubjectAccess, type SubjectAcls } from './subject-access.ts';
import type { SchemaTags } from './tags/entity.ts';

/** Whether soft-deleted versions and subjects are excluded, included or the only ones returned. */
export type DeletedFilter = 'without' | 'with' | 'only';

/**
 * The schemas and settings of a cluster. Reads are served from the state, and changes go through the log. Changes and
 * references are authorized here; a caller must authorize the read of a subject with `access`.
 */
export class Registry {
  readonly state: RegistryState;
  readonly settings: Settings;
  readonly access: SubjectAccess;
  private readonly log: SchemaLog;
  private readonly schemas: Schemas;
  private readonly known: KnownSchemas;
  private readonly newVersions: NewVersions;
  private readonly deletions: Deletions;

  /** `longWork` runs tasks that would block this thread. */
  constructor(state: RegistryState, log: SchemaLog, longWork: OffloadTask, acls: SubjectAcls | null = null) {
    this.access = new SubjectAccess(state, acls);
    this.state = state;
    this.settings = new Settings(state);
    this.log = log;
    this.schemas = new Schemas(state, longWork);
    this.known = new KnownSchemas(state, this.schemas);
    this.newVersions = new NewVersions(state, this.settings, this.schemas, this.known);
    this.deletions = new Deletions(state, this.settings);
  }

  /** The subjects that start with the prefix. A leading `:*:` matches all contexts. */
  subjects(prefix: string, deleted: DeletedFilter): string[] {
    return this.state.subjects
      .filter(startsWith(prefix))
      .filter((subject) => deleted === 'with' || this.isActive(subject) === (deleted === 'without'));
  }

  /** Whether the subject has a version that is not deleted. */
  isActive(subject: string): boolean {
    return this.state.versions(subject).some(({ deleted }) => !deleted);
  }

  /** Throws HttpError if the subject has no such versions. */
  versions(subject: string, deleted: DeletedFilter): SchemaVersion[] {
    const all = this.state.versions(subject);
    const found = all.filter((each) => deleted === 'with' || each.deleted === (deleted === 'only'));
    if (found.length === 0 && (deleted !== 'only' || all.length === 0)) throw refused.subjectNotFound(subject);
    return found;
  }

  /** `latest` never resolves to a deleted version. Throws HttpError. */
  version(subject: string, wanted: number | 'latest', deleted: DeletedFilter = 'without'): SchemaVersion {
    const isWanted = (each: SchemaVersion): boolean =>
      wanted === 'latest' ? !each.deleted : each.version === wanted && (deleted === 'with' || !each.deleted);
    for (const place of this.candidateSubjects(subject)) {
      const found = this.state.versions(place).findLast(isWanted);
      if (found !== undefined) return found;
    }
    this.versions(subject, deleted);
    throw refused.versionNotFound(wanted);
  }

  /** The subject's newest version of this schema. Throws HttpError. */
  async find(
    subject: string,
    content: SchemaContent,
    normalize: boolean,
    deleted: DeletedFilter,
  ): Promise<SchemaVersion> {
    await this.access.requireReferences(subject, content);
    return this.schemas.complete(() => {
      for (const place of this.candidateSubjects(subject)) {
        const found = this.findIn(place, content, normalize, deleted);
        if (found !== undefined) return found;
      }
      this.versions(subject, deleted);
      throw refused.schemaNotFound();
    });
  }

  private findIn(
    subject: string,
    content: SchemaContent,
    normalize: boolean,
    deleted: DeletedFilter,
  ): SchemaVersion | undefined {
    const all = this.state.versions(subject);
    const versions = all.filter((each) => deleted === 'with' || !each.deleted);
    if (versions.length === 0) return undefined;
    const config = this.settings.configFor(subject);
    const newest = all.findLast((each) => !each.deleted);
    const registered = contentForLookup(withInheritance(content, newest, config), content);
    const isNormalized = normalize || config.normalize === true;
    const found = this.known.among(versions, subject, [content, registered], isNormalized);
    if (found !== undefined || content.schemaType !== 'PROTOBUF' || !isCompiled(content.schema)) return found;
    // Confluent's registry stores descriptors without custom options.
    const [schema] = this.schemas.formatted([{ ...content, subject }], 'ignore_extensions');
    return this.known.among(versions, subject, [{ ...content, schema: schema! }], isNormalized);
  }

  /**
   * If the decision needs a slow computation, it is abandoned and retried with the result (`Schemas.complete`), so that
   * other registrations can proceed. Throws HttpError.
   */
  async register(subject: string, registration: Registration): Promise<SchemaVersion> {
    await this.access.require('Write', subject);
    if (registration.isForced) await this.access.require('AlterConfigs', subject);
    // All subjects share the IDs, which an import can choose.
    if (this.settings.modeFor(subject) === 'IMPORT' && registration.id !== undefined)
      await this.access.requireAdministrator();
    await this.access.requireReferences(subject, registration.content);
    const decide = () => this.newVersions.decide(subject, registration);
    const decided = await this.schemas.complete(() => this.log.write(decide));
    // Only the version that was read back from the log has a timestamp.
    const stored = this.state.version(decided.subject, decided.version);
    return stored?.id === decided.id ? stored : decided;
  }

  /**
   * The reasons why the schema is incompatible with these versions under the subject's settings. Throws HttpError for
   * an invalid schema.
   */
  async incompatibilities(
    subject: string,
    content: SchemaContent,
    versions: readonly SchemaVersion[],
  ): Promise<readonly string[]> {
    await this.access.requireReferences(subject, content);
    return this.schemas.complete(() => this.newVersions.incompatibilities(subject, content, versions));
  }

  /** Returns the deleted versions. Throws HttpError. */
  async deleteSubject(subject: string, isPermanent: boolean): Promise<number[]> {
    await this.access.require('Delete', subject);
    return this.log.write(() => this.deletions.subject(subject, isPermanent));
  }

  /** Throws HttpError. */
  async deleteVersion(subject: string, version: number | 'latest', isPermanent: boolean): Promise<number> {
    await this.access.require('Delete', subject);
    return this.log.write(() => this.deletions.version(subject, version, isPermanent));
  }

  /** Throws HttpError if the context has subjects. */
  async deleteContext(context: string): Promise<void> {
    await this.access.requireAdministrator();
    return this.log.write(() => this.deletions.context(context));
  }

  /** Returns the new settings, or the removed ones. Throws HttpError. */
  async setConfig(scope: string, changes: ConfigChanges | null): Promise<Config> {
    // Nothing is stored, so that the subject still follows the administrator's settings.
    if (await this.confirmsLevel(scope, changes)) return this.settings.configFor(scope);
    await this.access.require('AlterConfigs', scope);
    return this.log.write(() => (changes === null ? this.settings.reset(scope) : this.settings.change(scope, changes)));
  }

  /** `isForced` allows the change even if an import could conflict with existing schemas. Throws HttpError. */
  async setMode(scope: string, mode: Mode | null, isForced: boolean): Promise<void> {
    await this.access.requireAdministrator();
    return this.log.write(() => this.settings.changeMode(scope, mode, isForced));
  }

  /** Returns the previous mode. `isForAll` also resets the subjects in a context. Throws HttpError. */
  async resetMode(scope: string, isForAll: boolean): Promise<Mode | undefined> {
    await this.access.requireAdministrator();
    return this.log.write(() => this.settings.resetMode(scope, isForAll));
  }

  /** A schema by its id in the context of `subject`. */
  byId(id: number, subject = ''): SchemaVersion {
    const { context, name } = splitSubject(subject);
    for (const place of name === '' ? [] : this.candidateSubjects(subject)) {
      const own = this.state.versions(place).findLast((each) => each.id === id);
      if (own !== undefined) return own;
    }
    const [first] = this.state.withId(context, id);
    if (first === undefined) throw refused.schemaNotFound(id);
    return first;
  }

  /** As `byId`, in a subject that the caller may read. Throws HttpError. */
  async readableById(id: number, subject = ''): Promise<SchemaVersion> {
    const found = this.byId(id, subject);
    // A client that names a subject relies on the version in that subject.
    const isNamed = splitSubject(found.subject).name === splitSubject(subject).name;
    if (isNamed && (await this.access.allows('Read', found.subject))) return found;
    return this.access.requireSchema(found, () => this.state.withId(splitSubject(found.subject).context, id));
  }

  /** A schema by its GUID, which is the same in all contexts. Throws HttpError. */
  async readableByGuid(guid: string): Promise<SchemaVersion> {
    const places = this.state.idsOfGuid(guid).map(({ context, id }) => this.state.withId(context, id));
    const found = places[0]?.[0];
    if (found === undefined) throw refused.schemaNotFound(guid);
    return this.access.requireSchema(found, () => places.flat());
  }

  parsed(stored: SchemaVersion): ParsedSchema {
    return this.schemas.parsed(stored);
  }

  /** The schema's text in the requested format. */
  async formatted(stored: SchemaVersion, format: string | undefined): Promise<string> {
    if (format === undefined || format === '') return stored.schema;
    return this.schemas.complete(() => this.schemas.formatted([stored], format)[0]!);
  }

  /** The records and fields that have one of these inline tags. `*` stands for any. */
  async tagged(stored: SchemaVersion, wanted: readonly string[]): Promise<SchemaTags[]> {
    const all = await this.schemas.complete(() => this.schemas.tags(stored));
    return wanted.includes('*') ? all : all.filter(({ tags }) => tags.some((tag) => wanted.includes(tag)));
  }

  /** The client of kafkajs sets the level of each new subject. A producer may do so if that level applies anyway. */
  private async confirmsLevel(scope: string, changes: ConfigChanges | null): Promise<boolean> {
    return (
      changes?.compatibilityLevel === this.settings.configFor(scope).compatibilityLevel &&
      Object.values(changes ?? {}).filter((value) => value !== undefined).length === 1 &&
      !(await this.access.allows('AlterConfigs', scope)) &&
      splitSubject(scope).name !== '' &&
      (await this.access.allows('Write', scope))
    );
  }

  /** Yields the subject, then its namesakes in other contexts, for clients without context support. */
  private *candidateSubjects(subject: string): Generator<string, void, void> {
    yield normalizeSubject(subject);
    const { context, name } = splitSubject(subject);
    if (context !== defaultContext) return;
    for (const other of this.state.contexts) yield subjectIn(other, name);
  }
}
