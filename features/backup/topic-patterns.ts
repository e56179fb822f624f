/** Compiles a `--topics` entry, in which `*` is a wildcard. */
export function topicPattern(name: string): RegExp {
  return new RegExp(`^${RegExp.escape(name).replaceAll('\\*', '.*')}$`);
}
