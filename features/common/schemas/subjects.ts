/**
 * Subjects are named `subject` or `:.context:subject`. Each context has its own ids. The default context has no name.
 */
export const defaultContext = '.';

/** Has no subjects. Its settings apply to all contexts. */
const globalContext = '.__GLOBAL';

const globalScope = `:${globalContext}:`;

/** A leading wildcard that matches all contexts. */
const anyContext = ':*:';

const qualified = /^:(\.[^:]*)(?::(.*))?$/s;

export interface QualifiedSubject {
  readonly context: string;
  /** Without its context. */
  readonly name: string;
}

export function splitSubject(subject: string): QualifiedSubject {
  const [, context, name = ''] = qualified.exec(subject) ?? [];
  return context === undefined ? { context: defaultContext, name: subject } : { context, name };
}

/** The normal form of a subject, without the default context. */
export function normalizeSubject(subject: string): string {
  const { context, name } = splitSubject(subject);
  return subjectIn(context, name);
}

export function subjectIn(context: string, name: string): string {
  return context === defaultContext ? name : `:${context}:${name}`;
}

/** A subject in a reference belongs to the context of the schema that refers to it, unless it names another one. */
export function referredSubject(subject: string, parent: string): string {
  const { context } = splitSubject(parent);
  return subject.startsWith(':.') || context === defaultContext ? normalizeSubject(subject) : `:${context}:${subject}`;
}

/** Names that other registries reserve. */
const reserved: ReadonlySet<string> = new Set(['__GLOBAL', '__EMPTY']);

/** Whether a subject name is valid. `isScope` also allows a context, as used for settings. */
export function isSubjectName(subject: string, isScope: boolean): boolean {
  const { context, name } = splitSubject(subject);
  if (/\p{Cc}/u.test(subject) || reserved.has(name)) return false;
  return isScope || (name !== '' && context !== globalContext);
}

/**
 * The scopes whose settings apply to a subject, nearest first: its own, its context's, and the one for all contexts. The
 * empty name is that of the default context.
 */
export function scopesOf(subject: string): string[] {
  const { context, name } = splitSubject(subject);
  const own = name === '' ? [] : [normalizeSubject(subject)];
  return [...new Set([...own, subjectIn(context, ''), globalScope])];
}

/** Whether the scope is the default or global context, which need no settings of their own. */
export function isTopScope(scope: string): boolean {
  return scope === '' || isGlobalScope(scope);
}

export function isGlobalScope(scope: string): boolean {
  return scope === globalScope;
}

/** Tests whether subjects begin with a prefix, which may name a context, or all of them by `:*:`. */
export function startsWith(prefix: string): (subject: string) => boolean {
  const isForAll = prefix.startsWith(anyContext);
  const wanted = isForAll ? { context: '', name: prefix.slice(anyContext.length) } : splitSubject(prefix);
  return (subject) => {
    const { context, name } = splitSubject(subject);
    return (isForAll || context === wanted.context) && name.startsWith(wanted.name);
  };
}

/** Tests whether subjects belong to a scope: a subject, a context, or everything. */
export function isInScope(scope: string): (subject: string) => boolean {
  if (isTopScope(scope)) return () => true;
  const { context, name } = splitSubject(scope);
  return (subject) => (name === '' ? splitSubject(subject).context === context : subject === scope);
}
