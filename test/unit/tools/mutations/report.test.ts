import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summary } from '#tools/mutations/report.ts';
import { findMutations } from '#tools/mutations/sites.ts';
import { readSource } from '#tools/source-files.ts';

test('a rate counts errors as not caught, and leaves equivalent mutations aside', () => {
  const [mutation] = findMutations('engine/a.ts', 'function f() {\n  g();\n}');
  const kinds = ['caught', 'survived', 'error', 'equivalent', 'caught'] as const;
  const lines = summary(
    kinds.map((kind, at) => ({ subsystem: at < 4 ? 'raft' : 'log', mutation, verdict: { kind, detail: 'why' } })),
  );
  assert.deepEqual(
    lines.map((line) => line.replaceAll(/\s+/g, ' ')),
    [
      `survived ${mutation.id} (why) line 2, call dropped: g()`,
      `error ${mutation.id} (why) line 2, call dropped: g()`,
      '',
      'subsystem caught survived error equivalent rate',
      'raft 1 1 1 1 33%',
      'log 1 0 0 0 100%',
      'all 2 1 1 1 50%',
    ],
  );
});

test('each equivalent mutation has a reason', () => {
  const reasons = Object.entries<string>(JSON.parse(readSource('tools/mutations/equivalent.json')));
  assert.ok(reasons.length > 0);
  for (const [id, reason] of reasons) assert.match(`${id} ${reason}`, /^engine\/\S+\.ts@[0-9a-f]{8} \S+ .+\.$/);
});
