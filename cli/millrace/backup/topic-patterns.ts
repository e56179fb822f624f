/** A name of `--topics`, in which `*` stands for any text. */
export function topicPattern(name: string): RegExp {
  return new RegExp(`^${RegExp.escape(name).replaceAll('\\*', '.*')}$`);
}
