import { diffArrays } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import { blockEnds, tokensOf } from './code-lines.ts';

const linesAtOnce = 1000;
/** A diff takes time in the square of its changed lines. Beyond this many, the text is shown without one. */
const maxEditLength = 2000;

export function Highlighted({ text }: { readonly text: string }) {
  return (
    <>
      {tokensOf(text).map(({ kind, text: part }, index) =>
        kind === 'plain' ? (
          part
        ) : (
          <span key={index} class={`token-${kind}`}>
            {part}
          </span>
        ),
      )}
    </>
  );
}

/** Indented JSON or Protobuf whose blocks fold. With `before`, it marks the lines that differ from that text. */
export function Code({ text, before }: { readonly text: string; readonly before?: string | undefined }) {
  const [folded, setFolded] = useState<ReadonlySet<number>>(new Set());
  const [max, setMax] = useState(linesAtOnce);
  const { lines, ends } = useMemo(() => {
    const now = text.trimEnd().split('\n');
    const changes = before === undefined ? undefined : diffArrays(before.trimEnd().split('\n'), now, { maxEditLength });
    const all = (changes ?? [{ value: now, added: false, removed: false }]).flatMap(({ value, added, removed }) =>
      value.map((line) => ({ kind: added ? 'added' : removed ? 'removed' : 'same', line })),
    );
    return { lines: all, ends: blockEnds(all.map(({ kind, line }) => (kind === 'removed' ? '' : line))) };
  }, [text, before]);
  const toggle = (index: number): void =>
    setFolded(new Set(folded.has(index) ? [...folded].filter((each) => each !== index) : [...folded, index]));
  const shown: number[] = [];
  let next = 0;
  for (; next < lines.length && shown.length < max; next = (folded.has(next) ? (ends.get(next) ?? next) : next) + 1)
    shown.push(next);
  return (
    <div class="code">
      {shown.map((index) => {
        const { kind, line } = lines[index]!;
        const end = ends.get(index);
        return (
          <div key={index} class={kind}>
            {end !== undefined && (
              <button
                type="button"
                class="plain"
                aria-expanded={!folded.has(index)}
                aria-label={`Fold line ${index + 1}`}
                onClick={() => toggle(index)}
              />
            )}
            <Highlighted text={line} />
            {end !== undefined && folded.has(index) && <span class="soft">{` … ${lines[end]!.line.trim()}`}</span>}
          </div>
        );
      })}
      {next < lines.length && (
        <button type="button" onClick={() => setMax(max + linesAtOnce)}>
          Show more lines
        </button>
      )}
    </div>
  );
}
