import { useMemo, useState } from 'preact/hooks';
import { blockEnds, tokensOf } from './code-lines.ts';
import { type DiffLine, diffLines } from './diff-lines.ts';

const linesAtOnce = 1000;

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
    const all: DiffLine[] =
      before === undefined ? now.map((line) => ({ kind: 'same', line })) : diffLines(before.trimEnd().split('\n'), now);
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
