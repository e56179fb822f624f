import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timeIn } from '#features/gateway/console/place-text.ts';

test('a time without a zone is UTC, whatever the zone of the server', () => {
  const known = process.env.TZ;
  try {
    for (const zone of ['UTC', 'America/New_York', 'Asia/Kolkata']) {
      process.env.TZ = zone;
      const threeTen = Date.UTC(2026, 11, 24, 3, 10);
      for (const text of ['2026-12-24T03:10', '2026-12-24 03:10:00.000', '2026-12-24T03:10Z', '2026-12-23T22:10-05:00'])
        assert.equal(timeIn(text), threeTen, `${text} in ${zone}`);
      assert.equal(timeIn('2026-12-24'), Date.UTC(2026, 11, 24));
      assert.equal(timeIn('1969-12-31T23:59:59.999Z'), 0, 'a broker takes -1 for the end');
    }
  } finally {
    if (known === undefined) delete process.env.TZ;
    else process.env.TZ = known;
  }
});

test('other strings are not parsed as times', () => {
  for (const text of ['', '-1', '1', '99', 'foo 1', '2026-13-45T99:99', '24 Dec 2026', '2026-12-24T03:10 or so'])
    assert.equal(timeIn(text), undefined, text);
});
