/** What the current caller may do to each subject. docs/features/schema-registry.md#permissions has the rules. */
import type { AclOperation } from '#engine/security/acl-codes.ts';
import { HttpError } from '../../common/http-error.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import { referredSubject, splitSubject } from '../../common/schemas/subjects.ts';
import type { SchemaContent, SchemaVersion } from '../../common/schemas/types.ts';

const maxTopicNameLength = 249;
/** A producer looks up the schemas that it writes. */
const readOperations: readonly AclOperation[] = ['Read', 'Write'];

export interface SubjectAcls {
  readonly schemaTopic: string;
  /** The topics on which the current caller has one of the operations; all, if it has one on the schema topic. */
  permitted(operations: readonly AclOperation[], topics: ReadonlySet<string>): Promise<ReadonlySet<string>>;
  /** Tests a topic without a request to the brokers. False means denied or unknown. */
  cachedGrants(operations: readonly AclOperation[]): Promise<(topic: string) => boolean>;
}

/**
 * The topic whose ACLs apply to a subject, whether it exists or not. Null for a context, for the global settings, and for
 * a name that is too long or has several contexts.
 */
export function topicOfSubject(subject: string): string | null {
  const { name } = splitSubject(subject);
  // A lookup would strip the second context too, and so reach a subject of another topic.
  if (name.startsWith(':.')) return null;
  const at = name.lastIndexOf('-');
  const suffix = name.slice(at + 1);
  const isRecordName = suffix.includes('.') && !/[^\w.]|\.(proto|avsc|json)$/.test(suffix);
  const topic = at > 0 && (suffix === 'key' || suffix === 'value' || isRecordName) ? name.slice(0, at) : name;
  return topic === '' || topic.length > maxTopicNameLength ? null : topic.replaceAll(/[^\w.-]/g, '.');
}

/** The methods that begin with `require` throw HttpError. */
export class SubjectAccess {
  private readonly state: RegistryState;
  private readonly acls: SubjectAcls | null;

  /** Without `acls`, callers are authorized for the registry as a whole before they get here. */
  constructor(state: RegistryState, acls: SubjectAcls | null) {
    this.state = state;
    this.acls = acls;
  }

  async allows(operation: AclOperation, subject: string): Promise<boolean> {
    return (await this.filter(operation, [subject])).length > 0;
  }

  async require(operation: AclOperation, subject: string): Promise<void> {
    if (await this.allows(operation, subject)) return;
    const topic = topicOfSubject(subject);
    const role = topic === null ? 'which holds the schemas' : `whose ACLs apply to the subject ${subject}`;
    throw denial(`operation ${operation} on the topic ${topic ?? this.acls?.schemaTopic}, ${role}`);
  }

  /** For changes that affect other subjects. */
  requireAdministrator(): Promise<void> {
    return this.require('AlterConfigs', '');
  }

  readableSubjects(subjects: readonly string[]): Promise<readonly string[]> {
    return this.filter('Read', subjects);
  }

  /** Those in subjects that the caller may read. */
  async readableVersions(versions: readonly SchemaVersion[]): Promise<readonly SchemaVersion[]> {
    if (this.acls === null) return versions;
    const readable = new Set(await this.readableSubjects(versions.map(({ subject }) => subject)));
    return versions.filter(({ subject }) => readable.has(subject));
  }

  /** Returns `found` or another version of the same schema, in a subject that the caller may read. */
  async requireSchema(found: SchemaVersion, sameSchema: () => readonly SchemaVersion[]): Promise<SchemaVersion> {
    if (this.acls === null) return found;
    const versions = [found, ...sameSchema()];
    // This runs for each decoded record, so the denials of other subjects must not cost a request each time.
    const cached = await this.acls.cachedGrants(readOperations);
    const { schemaTopic } = this.acls;
    const readable =
      versions.find(({ subject }) => cached(topicOfSubject(subject) ?? schemaTopic)) ??
      (await this.readableVersions(versions))[0];
    if (readable !== undefined) return readable;
    throw denial('operation Read on every topic whose subjects have this schema');
  }

  /** Whoever may read a schema may read the versions that it references, because it cannot be parsed without them. */
  async requireVersion(subject: string, version: number | 'latest'): Promise<void> {
    if (await this.allows('Read', subject)) return;
    const { state } = this;
    const stored = version === 'latest' ? state.versions(subject).at(-1) : state.version(subject, version);
    const isServed = stored !== undefined && !(version === 'latest' && stored.deleted);
    if (isServed && (await this.readableVersions(this.withReferrers(stored))).length > 0) return;
    await this.require('Read', subject);
  }

  async requireReferences(parent: string, { references }: SchemaContent): Promise<void> {
    if (this.acls === null) return;
    const targets = references.map((each) => ({ ...each, subject: referredSubject(each.subject, parent) }));
    const readable = new Set(await this.readableSubjects(targets.map(({ subject }) => subject)));
    const others = targets.filter(({ subject }) => !readable.has(subject));
    for (const { subject, version } of new Map(
      others.map((each) => [`${each.version} ${each.subject}`, each]),
    ).values()) {
      // A reference to the latest version would reveal all future ones.
      await (version === -1 ? this.require('Read', subject) : this.requireVersion(subject, version));
    }
  }

  private withReferrers(stored: SchemaVersion): SchemaVersion[] {
    const found = new Set([stored]);
    for (const { subject, version } of found) {
      const numbers = this.state.versions(subject).at(-1)?.version === version ? [version, -1] : [version];
      for (const number of numbers) for (const each of this.state.referrers(subject, number)) found.add(each);
    }
    return [...found];
  }

  private async filter(operation: AclOperation, subjects: readonly string[]): Promise<readonly string[]> {
    const { acls } = this;
    if (acls === null) return subjects;
    const topics = subjects.map((subject) => topicOfSubject(subject) ?? acls.schemaTopic);
    const permitted = await acls.permitted(operation === 'Read' ? readOperations : [operation], new Set(topics));
    return subjects.filter((_, at) => permitted.has(topics[at]!));
  }
}

function denial(what: string): HttpError {
  return new HttpError(40301, `User is denied ${what}`);
}
