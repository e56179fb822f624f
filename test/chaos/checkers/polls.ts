import type { Finding, History } from '../history.ts';

/**
 * Within a session, a consumer must see each existing offset exactly once and in order. A new session may start at any
 * earlier position but never further ahead, so a consumer that resumes from committed offsets also sees everything.
 */
export function polls({ polls: all, finalReads }: History): Finding[] {
  const findings: Finding[] = [];
  const next = new Map<string, number>();
  const furthest = new Map<string, number>();
  const there = new Map(
    [...finalReads].map(([partition, records]) => [partition, new Set(records.map(({ offset }) => offset))]),
  );
  for (const { consumer, session, partition, records } of all) {
    const key = `${consumer}/${session}/${partition}`;
    const whole = `${consumer}/${partition}`;
    for (const { offset } of records) {
      const reached = furthest.get(whole) ?? 0;
      const expected = next.get(key) ?? Math.min(offset, reached);
      next.set(key, offset + 1);
      furthest.set(whole, Math.max(reached, offset + 1));
      if (offset === expected) continue;
      const what = `${consumer} went from offset ${expected - 1} to ${offset} of partition ${partition}`;
      if (offset < expected) findings.push({ kind: 'poll-back', what });
      else if (hasOffsetBetween(there.get(partition), expected, offset)) findings.push({ kind: 'poll-skip', what });
    }
  }
  return findings;
}

function hasOffsetBetween(offsets: ReadonlySet<number> | undefined, from: number, to: number): boolean {
  for (let offset = from; offset < to; offset++) if (offsets?.has(offset) === true) return true;
  return false;
}
