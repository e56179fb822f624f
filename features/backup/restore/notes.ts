/** Formats the notes of a restore plan. */
import { abbreviateList } from '../../common/text/names-text.ts';

/** Merges notes that differ only in their topic. */
export function groupNotes(notes: readonly string[]): string[] {
  const parts = notes.map((note) => /^Topic (\S+): (.*)$/s.exec(note) ?? [note, '', note]);
  return [...Map.groupBy(parts, ([, , text]) => text)].map(([text, same]) => {
    const names = same.map(([, name]) => name!).sort();
    return names[0] === '' ? text! : `${names.length === 1 ? 'Topic' : 'Topics'} ${abbreviateList(names)}: ${text}`;
  });
}
