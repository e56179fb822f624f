/** Tests the checkers on synthetic histories: a valid one, and variants with one violation each. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkHistory } from '../../../chaos/checkers/all.ts';
import type { FindingKind, History, Poll, ReplicaLog, Send } from '../../../chaos/history.ts';

const send = (producer: number, partition: number, values: readonly string[], offset: number): Send => ({
  producer,
  partition,
  values,
  startMs: 0,
  endMs: 1,
  outcome: { kind: 'acknowledged', offset },
});
const poll = (session: number, partition: number, ...records: readonly (readonly [number, string])[]): Poll => ({
  consumer: 'one',
  session,
  partition,
  atMs: 1,
  records: records.map(([offset, value]) => ({ offset, value })),
});
const log = (nodeId: number, digests: Readonly<Record<number, string>>, endOffset = 4): ReplicaLog => ({
  nodeId,
  partition: 0,
  startOffset: 0,
  endOffset,
  batches: new Map(Object.entries(digests).map(([offset, digest]) => [Number(offset), digest])),
});
const reads = (...values: readonly string[]) => values.map((value, offset) => ({ offset, value }));

const good: History = {
  sends: [
    send(1, 0, ['a', 'b'], 0),
    send(2, 0, ['x'], 2),
    { ...send(1, 0, ['c'], 3), outcome: { kind: 'unknown', error: 'no response' } },
    { ...send(2, 0, ['y'], 0), outcome: { kind: 'refused', error: 'NOT_ENOUGH_REPLICAS' } },
    send(2, 1, ['z'], 0),
  ],
  polls: [poll(1, 0, [0, 'a'], [1, 'b']), poll(1, 0, [2, 'x'], [3, 'c']), poll(2, 0, [0, 'a']), poll(1, 1, [0, 'z'])],
  finalReads: new Map([
    [0, reads('a', 'b', 'x', 'c')],
    [1, reads('z')],
  ]),
  replicas: [log(1, { 0: 'd', 2: 'e' }), log(2, { 0: 'd', 2: 'e' }), log(3, { 0: 'd', 2: 'e' })],
};

const kinds = (history: History) => checkHistory(history).map(({ kind }) => kind);
const assertFindings = (change: Partial<History>, ...expected: FindingKind[]) => {
  assert.deepEqual(kinds({ ...good, ...change }), expected);
};
const finalReads = (...values: readonly string[]) => new Map([...good.finalReads, [0, reads(...values)] as const]);
const withoutReplicas = { replicas: [], polls: [] };

test('a good history has no findings', () => {
  assert.deepEqual(checkHistory(good), []);
});

test('a missing acknowledged record is reported as lost, or as unseen if it is at the end', () => {
  assertFindings({ ...withoutReplicas, sends: [...good.sends, send(3, 0, ['q'], 1)] }, 'lost', 'inconsistent-offset');
  assertFindings({ ...withoutReplicas, sends: [...good.sends, send(3, 0, ['q'], 4)] }, 'unseen');
  assertFindings({ ...withoutReplicas, sends: [...good.sends, send(3, 7, ['q'], 0)] }, 'unseen');
  assertFindings({ ...withoutReplicas, sends: [...good.sends, send(3, 0, ['q'], -1)] }, 'lost');
});

test('a record with an unknown outcome may be present or absent', () => {
  assertFindings({ ...withoutReplicas, finalReads: finalReads('a', 'b', 'x') });
});

test('a value at two offsets is a duplicate', () => {
  assertFindings({ ...withoutReplicas, finalReads: finalReads('a', 'b', 'x', 'c', 'c') }, 'duplicate');
});

test('two values at one offset are inconsistent, wherever they were seen', () => {
  assertFindings({ polls: [poll(1, 0, [0, 'c'])] }, 'inconsistent-offset');
  assertFindings({ sends: good.sends.with(1, send(2, 0, ['x'], 3)) }, 'inconsistent-offset');
});

test('order is checked within a producer, but not across producers', () => {
  const told = { kind: 'acknowledged', offset: -1 } as const;
  const sends = good.sends.map((each) => ({ ...each, outcome: each.values[0] === 'y' ? each.outcome : told }));
  assertFindings({ ...withoutReplicas, sends, finalReads: finalReads('a', 'c', 'x', 'b') }, 'reordered');
  assertFindings({ ...withoutReplicas, sends, finalReads: finalReads('x', 'a', 'b', 'c') });
});

test('a consumer neither rewinds nor skips records', () => {
  assertFindings({ polls: [poll(1, 0, [0, 'a'], [1, 'b']), poll(1, 0, [1, 'b'])] }, 'poll-back');
  assertFindings({ polls: [poll(1, 0, [0, 'a']), poll(1, 0, [2, 'x'])] }, 'poll-skip');
  assertFindings({ polls: [poll(1, 0, [0, 'a'], [1, 'b']), poll(2, 0, [1, 'b']), poll(3, 0, [2, 'x'])] });
  assertFindings({ polls: [poll(1, 0, [0, 'a']), poll(2, 0, [2, 'x'])] }, 'poll-skip');
  assertFindings({ polls: [poll(1, 0, [1, 'b'])] }, 'poll-skip');
  const holes = new Map([...good.finalReads, [0, good.finalReads.get(0)!.toSpliced(1, 1)] as const]);
  const sends = good.sends.with(0, send(1, 0, ['a'], 0));
  assertFindings({ sends, finalReads: holes, polls: [poll(1, 0, [0, 'a'], [2, 'x'])] });
});

test('unsent and rejected records must not appear', () => {
  assertFindings({ ...withoutReplicas, finalReads: finalReads('a', 'b', 'x', 'c', 'nobody') }, 'phantom');
  assertFindings({ ...withoutReplicas, finalReads: finalReads('a', 'b', 'x', 'c', 'y') }, 'refused-but-written');
  assertFindings({ polls: [poll(1, 1, [0, 'z'], [1, 'a'])] }, 'phantom');
});

test('replicas must have the same records and end offset', () => {
  assertFindings({ replicas: [log(1, { 0: 'd', 2: 'e' }), log(2, { 0: 'd', 2: 'f' })] }, 'diverged');
  assertFindings({ replicas: [log(1, { 0: 'd', 2: 'e' }), log(2, { 0: 'd' }, 2)] }, 'diverged');
  assertFindings({ replicas: [log(1, { 0: 'd', 2: 'e' }), log(2, { 0: 'd', 1: 'g', 2: 'e' })] }, 'diverged');
  const trimmed = { ...log(2, { 2: 'e' }), startOffset: 2 };
  assertFindings({ replicas: [log(1, { 0: 'd', 2: 'e' }), trimmed] });
});
