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
import type { SchemaTags } from './tags/entity.ts';

/** Whether soft-deleted versions and subjects are excluded, included or the only ones returned. */
export type DeletedFilter = 'without' | 'with' | 'only';

/** The schemas and settings of a cluster. Reads are served from the state, and changes go through the log. */
export class Registry {
  readonly state: RegistryState;
  readonly settings: Settings;
  private readonly log: SchemaLog;
  private readonly schemas: Schemas;
  private readonly known: KnownSchemas;
  private readonly newVersions: NewVersions;
  private readonly deletions: Deletions;

  /** `longWork` runs tasks that would block this thread. */
  constructor(state: RegistryState, log: SchemaLog, longWork: OffloadTask) {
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
  find(subject: string, content: SchemaContent, normalize: boolean, deleted: DeletedFilter): Promise<SchemaVersion> {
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
  incompatibilities(
    subject: string,
    content: SchemaContent,
    versions: readonly SchemaVersion[],
  ): Promise<readonly string[]> {
    return this.schemas.complete(() => this.newVersions.incompatibilities(subject, content, versions));
  }

  /** Returns the deleted versions. Throws HttpError. */
  deleteSubject(subject: string, isPermanent: boolean): Promise<number[]> {
    return this.log.write(() => this.deletions.subject(subject, isPermanent));
  }

  /** Throws HttpError. */
  deleteVersion(subject: string, version: number | 'latest', isPermanent: boolean): Promise<number> {
    return this.log.write(() => this.deletions.version(subject, version, isPermanent));
  }

  /** Throws HttpError if the context has subjects. */
  deleteContext(context: string): Promise<void> {
    return this.log.write(() => this.deletions.context(context));
  }

  /** Returns the new settings, or the removed ones. Throws HttpError. */
  setConfig(scope: string, changes: ConfigChanges | null): Promise<Config> {
    return this.log.write(() => (changes === null ? this.settings.reset(scope) : this.settings.change(scope, changes)));
  }

  /** `isForced` allows the change even if an import could conflict with existing schemas. Throws HttpError. */
  setMode(scope: string, mode: Mode | null, isForced: boolean): Promise<void> {
    return this.log.write(() => this.settings.changeMode(scope, mode, isForced));
  }

  /** Returns the previous mode. `isForAll` also resets the subjects in a context. Throws HttpError. */
  resetMode(scope: string, isForAll: boolean): Promise<Mode | undefined> {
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

  /** A schema by its GUID, which is the same in all contexts. */
  byGuid(guid: string): SchemaVersion {
    const [place] = this.state.idsOfGuid(guid);
    const [found] = place === undefined ? [] : this.state.withId(place.context, place.id);
    if (found === undefined) throw refused.schemaNotFound(guid);
    return found;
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

  /** Yields the subject, then its namesakes in other contexts, for clients without context support. */
  private *candidateSubjects(subject: string): Generator<string, void, void> {
    yield normalizeSubject(subject);
    const { context, name } = splitSubject(subject);
    if (context !== defaultContext) return;
    for (const other of this.state.contexts) yield subjectIn(other, name);
  }
}
