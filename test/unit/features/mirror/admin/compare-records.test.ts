import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumerRecord } from '#client/read-records.ts';
import { compareRecords } from '#features/mirror/admin/compare-records.ts';
import fc from '../../../../support/samples/fast-check.ts';

function record(offset: number, key: string, value: string | null): ConsumerRecord {
  const place = { topic: 't', partition: 0, offset, timestampMs: 1, timestampType: 'CreateTime' } as const;
  return { ...place, key: Buffer.from(key), value: value === null ? null : Buffer.from(value), headers: [] };
}

async function* iterate(records: readonly ConsumerRecord[]): AsyncGenerator<ConsumerRecord, void> {
  yield* records;
}

async function differenceOf(source: readonly ConsumerRecord[], local: readonly ConsumerRecord[], isCompacted = false) {
  const { difference } = await compareRecords(iterate(source), iterate(local), isCompacted);
  return difference && `${difference.offset}: ${difference.what}`;
}

test('the first difference is reported with its offset and kind', async () => {
  const [a, b, c] = [record(0, 'a', ''), record(1, 'b', ''), record(2, 'c', '')];
  const changes = {
    keys: { key: null },
    values: { value: null },
    timestamps: { timestampMs: 2 },
    headers: { headers: [{ key: 'h', value: null }] },
  };
  for (const [field, change] of Object.entries(changes)) {
    assert.equal(await differenceOf([a, b, c], [a, { ...b, ...change }]), `1: the records have different ${field}`);
  }
  assert.equal(await differenceOf([a, b, c], [a, c]), '1: only the source has the record');
  assert.equal(await differenceOf([a], [a, b]), '1: only this cluster has the record');
});

test('compaction on either side does not count as a difference, but a lost or resurrected key does', async () => {
  const entries = fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.option(fc.constant('v'))), { maxLength: 12 });
  await fc.assert(
    fc.asyncProperty(entries, fc.nat(12), fc.nat(12), async (written, cleanedThere, cleanedHere) => {
      const log = written.map(([key, value], offset) => record(offset, key, value));
      const isLive = ({ offset, value }: ConsumerRecord) =>
        value !== null && written.findLastIndex(([key]) => key === written[offset][0]) === offset;
      const [source, local] = [cleanedThere, cleanedHere].map((end) =>
        log.filter((each) => each.offset >= end || isLive(each)),
      );
      assert.equal(await differenceOf(source, local, true), null);
      for (const live of log.filter(isLive)) {
        const without = (records: ConsumerRecord[]) => records.filter((each) => each !== live);
        assert.equal(
          await differenceOf(source, without(local), true),
          `${live.offset}: only the source has the record`,
        );
        assert.equal(
          await differenceOf(without(source), local, true),
          `${live.offset}: only this cluster has the record`,
        );
      }
    }),
  );
});
