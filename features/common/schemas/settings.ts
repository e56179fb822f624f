import type { Decision } from './decision.ts';
import { refused } from './errors.ts';
import { withoutAdditions } from './inheritance.ts';
import type { RegistryState } from './state.ts';
import {
  isGlobalScope,
  isInScope,
  isTopScope,
  normalizeSubject,
  referredSubject,
  scopesOf,
  splitSubject,
  startsWith,
} from './subjects.ts';
import type { CompatibilityLevel, Config, Mode } from './types.ts';

const usualLevel: CompatibilityLevel = 'BACKWARD';
const usualMode: Mode = 'READWRITE';

/** Null removes a setting. */
export type ConfigChanges = Readonly<Record<string, unknown>>;

/** Resolves and changes the settings and modes of subjects. */
export class Settings {
  private readonly state: RegistryState;

  constructor(state: RegistryState) {
    this.state = state;
  }

  /** The effective settings of a subject or context. Only the nearest scope contributes metadata and rules. */
  configFor(scope: string): Config {
    const [nearest, ...others] = scopesOf(scope).flatMap((each): readonly Config[] => {
      const own = this.state.config(each);
      return own === undefined ? [] : [own];
    });
    const wider = others.map(withoutAdditions).reverse();
    return Object.assign({ compatibilityLevel: usualLevel }, ...wider, nearest);
  }

  /**
   * The scope's own settings with the effective compatibility level. Undefined if it has none, except for top-level
   * scopes.
   */
  configOf(scope: string): Config | undefined {
    const own = this.state.config(scope);
    if (own === undefined && !isTopScope(scope)) return undefined;
    return { compatibilityLevel: own === undefined ? usualLevel : this.configFor(scope).compatibilityLevel!, ...own };
  }

  modeFor(scope: string): Mode {
    for (const each of scopesOf(scope)) {
      const mode = this.state.mode(each);
      if (mode !== undefined) return mode;
    }
    return usualMode;
  }

  modeOf(scope: string): Mode | undefined {
    return this.state.mode(scope) ?? (isTopScope(scope) ? usualMode : undefined);
  }

  /** Resolves a subject alias. */
  resolveAlias(subject: string): string {
    const alias = splitSubject(subject).name === '' ? undefined : this.state.config(normalizeSubject(subject))?.alias;
    return typeof alias === 'string' && alias !== '' ? referredSubject(alias, subject) : subject;
  }

  /** The sorted aliases that start with the prefix, by target subject. */
  aliases(prefix: string): Map<string, string[]> {
    const aliases = this.state.scopesWithConfig
      .filter(startsWith(prefix))
      .filter((each) => this.resolveAlias(each) !== each);
    return Map.groupBy(aliases.sort(), (each) => this.resolveAlias(each));
  }

  requireWritable(scope: string): void {
    if (!this.modeFor(scope).startsWith('READONLY')) return;
    const { context, name } = splitSubject(scope);
    throw refused.notPermitted(`Subject ${name} in context ${context} is in read-only mode`);
  }

  /** Throws HttpError. The response has the new settings. */
  change(scope: string, changes: ConfigChanges): Decision<Config> {
    this.requireWritable(scope);
    const given = Object.entries(changes).filter(([, each]) => each !== undefined);
    const all = Object.entries({ ...this.state.config(scope), ...Object.fromEntries(given) });
    const value: Config = Object.fromEntries(all.filter(([, each]) => each !== null));
    return { records: [{ kind: 'config', subject: scope, value }], response: value };
  }

  /** Removes and returns all of a scope's settings. Throws HttpError. */
  reset(scope: string): Decision<Config> {
    this.requireWritable(scope);
    const before = this.configOf(scope);
    if (before === undefined) throw refused.subjectNotFound(scope);
    const records =
      this.state.config(scope) === undefined ? [] : [{ kind: 'config', subject: scope, value: null } as const];
    return { records, response: before };
  }

  /**
   * Null removes the scope's own mode. `isForced` allows the change even if an import could conflict with existing
   * schemas. Throws HttpError.
   */
  changeMode(scope: string, mode: Mode | null, isForced: boolean): Decision<undefined> {
    if (mode === 'FORWARD' && !isGlobalScope(scope)) throw refused.forwardNotGlobal();
    if (mode === 'IMPORT' && this.modeFor(scope) !== 'IMPORT' && !isForced && this.hasSchemas(scope))
      throw refused.notPermitted('Cannot import since found existing subjects');
    return { records: [{ kind: 'mode', subject: scope, value: mode }], response: undefined };
  }

  /** Returns the previous mode. `isForAll` also resets the subjects in a context. Throws HttpError. */
  resetMode(scope: string, isForAll: boolean): Decision<Mode | undefined> {
    const before = this.modeOf(scope);
    if (before === undefined && !isForAll) throw refused.subjectNotFound(scope);
    const { context, name } = splitSubject(scope);
    const isWithin = (other: string): boolean => isForAll && name === '' && splitSubject(other).context === context;
    const scopes = this.state.scopesWithMode.filter((each) => each === scope || isWithin(each));
    return { records: scopes.map((subject) => ({ kind: 'mode', subject, value: null })), response: before };
  }

  private hasSchemas(scope: string): boolean {
    const subjects = this.state.subjects.filter(isInScope(scope));
    return subjects.some((subject) => this.state.versions(subject).some(({ deleted }) => !deleted));
  }
}
