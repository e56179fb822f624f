import type { Decision } from '../../common/schemas/decision.ts';
import { refused } from '../../common/schemas/errors.ts';
import type { Settings } from '../../common/schemas/settings.ts';
import type { RegistryState } from '../../common/schemas/state.ts';
import type { StoredRecord } from '../../common/schemas/stored-records.ts';
import { isInScope } from '../../common/schemas/subjects.ts';
import type { SchemaVersion } from '../../common/schemas/types.ts';

/** Versions are first soft-deleted, which keeps old records readable, and then hard-deleted. */
export class Deletions {
  private readonly state: RegistryState;
  private readonly settings: Settings;

  constructor(state: RegistryState, settings: Settings) {
    this.state = state;
    this.settings = settings;
  }

  /** Returns the deleted versions. Throws HttpError. */
  subject(subject: string, isPermanent: boolean): Decision<number[]> {
    const all = this.state.versions(subject);
    const active = all.filter(({ deleted }) => !deleted);
    if (all.length === 0) throw refused.subjectNotFound(subject);
    if (active.length === 0 && !isPermanent) throw refused.subjectDeleted(subject);
    this.settings.requireWritable(subject);
    const versions = isPermanent ? all : active;
    for (const { version } of versions)
      this.requireUnreferenced(subject, version, (each) => each.subject !== subject && (isPermanent || !each.deleted));
    const response = versions.map(({ version }) => version);
    if (!isPermanent) return { records: [{ kind: 'deleteSubject', subject, version: response.at(-1)! }], response };
    if (active.length > 0) throw refused.subjectNotDeleted(subject);
    const records = versions.map(({ version }) => ({ kind: 'schema', subject, version, value: null }) as const);
    return { records: [...records, ...this.settingsOf(subject)], response };
  }

  /** Throws HttpError. */
  version(subject: string, wanted: number | 'latest', isPermanent: boolean): Decision<number> {
    const all = this.state.versions(subject);
    const found =
      wanted === 'latest' ? all.findLast(({ deleted }) => !deleted) : all.find(({ version }) => version === wanted);
    if (all.length === 0) throw refused.subjectNotFound(subject);
    if (found === undefined) throw refused.versionNotFound(wanted);
    const { version, deleted } = found;
    if (!isPermanent && deleted) throw refused.versionDeleted(subject, version);
    this.settings.requireWritable(subject);
    this.requireUnreferenced(subject, version, (each) => isPermanent || !each.deleted);
    if (isPermanent && !deleted) throw refused.versionNotDeleted(subject, version);
    const value = isPermanent ? null : { ...found, deleted: true };
    const isLast = isPermanent && all.length === 1;
    const records = [{ kind: 'schema', subject, version, value } as const, ...(isLast ? this.settingsOf(subject) : [])];
    return { records, response: version };
  }

  /** Throws HttpError if the context has subjects. */
  context(context: string): Decision<undefined> {
    const scope = `:${context}:`;
    if (this.state.subjects.some(isInScope(scope))) throw refused.contextNotEmpty(scope);
    return { records: [{ kind: 'context', context, isThere: false }], response: undefined };
  }

  /** Tombstones for a subject's own settings. */
  private settingsOf(subject: string): StoredRecord[] {
    const records: StoredRecord[] = [];
    if (this.state.mode(subject) !== undefined) records.push({ kind: 'mode', subject, value: null });
    if (this.state.config(subject) !== undefined) records.push({ kind: 'config', subject, value: null });
    return records;
  }

  /** Soft-deleted versions still decode old records, so they need their references until they are hard-deleted. */
  private requireUnreferenced(subject: string, version: number, isUser: (referrer: SchemaVersion) => boolean): void {
    if (this.state.referrers(subject, version).some(isUser)) throw refused.isReferenced(subject, version);
  }
}
