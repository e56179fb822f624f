/** Builds a path from user input, encoding each value as a single path segment. */
export function path(parts: TemplateStringsArray, ...words: readonly (string | number)[]): string {
  return String.raw({ raw: parts }, ...words.map((word) => encodeURIComponent(word)));
}

/** Browsers resolve `.` and `..` as relative path segments, even when encoded. */
const isDotSegment = (name: string): boolean => name === '.' || name === '..';

/** The path of a subject. */
export function subjectPath(subject: string): string {
  return path`/subjects/${pathName(subject)}`;
}

/** Prefixes the subjects `.` and `..` with the default context (`:.:NAME`), so that they can appear in a path. */
export const pathName = (subject: string): string => (isDotSegment(subject) ? `:.:${subject}` : subject);

/** The address of a group's route, with the group and other parameters in the query. */
export function groupAddress(name: string, route = '', parameters: Readonly<Record<string, string>> = {}): string {
  return `/console/api/group${route}?${new URLSearchParams({ name, ...parameters })}`;
}

/** A route relative to the page, because a proxy may serve the console below a path. */
export const relativeUrl = (route: string): string => `.${route}`;
