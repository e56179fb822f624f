import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '#engine/base/assert.ts';
import { recordState, Spans } from '#engine/share/partition/spans.ts';

const legal = {
  available: ['acquired', 'paused', 'archiving', 'archived'],
  acquired: ['available', 'acknowledged', 'archiving', 'archived'],
  acknowledged: [],
  archiving: ['deadLetter'],
  archived: [],
  paused: ['available', 'archived'],
  deadLetter: ['archived'],
};

function tenRecords() {
  const spans = new Spans(5);
  spans.extendTo(14);
  return { spans, span: spans.list[0]! };
}

test('an illegal record state transition throws and changes nothing', () => {
  const names = Object.keys(recordState) as (keyof typeof recordState)[];
  for (const from of names) {
    for (const to of names) {
      const { spans, span } = tenRecords();
      spans.restoreState(span, recordState[from]);
      const isLegal = (legal[from] as string[]).includes(to);
      if (isLegal) spans.setState(span, recordState[to]);
      else assert.throws(() => spans.setState(span, recordState[to]), InvariantError, `${from} to ${to}`);
      assert.equal(spans.count(recordState[isLegal ? to : from]), 10);
    }
  }
});

test('state counts that do not add up to the in-flight records violate an invariant', () => {
  const { spans, span } = tenRecords();
  spans.setState(span, recordState.archived);
  span.first += 1;
  assert.throws(() => spans.trim(), /must add up/);
});
