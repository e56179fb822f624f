import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientQuota } from '#engine/metadata/client-quotas.ts';
import { QuotaCells } from '#engine/security/quota-cells.ts';
import { QuotaTable } from '#engine/security/quota-table.ts';
import { Quotas } from '#engine/security/quotas.ts';

const key = 'producer_byte_rate';
const ann = { user: 'ann', clientId: 'app' };

function quota(value: number, entity: ClientQuota['entity']): ClientQuota {
  return { key, value, entity };
}

test('the most specific quota applies to a client', () => {
  const table = new QuotaTable();
  // From the least to the most specific: each added quota overrides those before.
  const steps: readonly (readonly [ClientQuota['entity'], string])[] = [
    [[['client-id', null]], `["${key}",null,"app"]`],
    [[['client-id', 'app']], `["${key}",null,"app"]`],
    [[['user', null]], `["${key}","ann",null]`],
    [
      [
        ['client-id', null],
        ['user', null],
      ],
      `["${key}","ann","app"]`,
    ],
    [
      [
        ['client-id', 'app'],
        ['user', null],
      ],
      `["${key}","ann","app"]`,
    ],
    [[['user', 'ann']], `["${key}","ann",null]`],
    [
      [
        ['client-id', null],
        ['user', 'ann'],
      ],
      `["${key}","ann","app"]`,
    ],
    [
      [
        ['client-id', 'app'],
        ['user', 'ann'],
      ],
      `["${key}","ann","app"]`,
    ],
  ];
  for (const [index, [entity, sharedBy]] of steps.entries()) {
    table.apply({ all: false, set: [quota(index + 1, entity)], removed: [] });
    assert.deepEqual(table.limitOf(key, ann), { perSecond: index + 1, sharedBy });
  }
  table.apply({ all: false, set: [], removed: steps.map(([entity]) => ({ key, entity })) });
  assert.equal(table.limitOf(key, ann), null);
  assert.equal(table.has(key), false);
});

test('an IP quota applies to any notation of the address, and to host names', () => {
  const found = new Map<string, (address: string) => void>();
  const table = new QuotaTable((host, call) => found.set(host, call));
  const change = (entityName: string | null, value: number): void => {
    const limit = { key: 'connection_creation_rate', entity: [['ip', entityName]] } as const;
    table.apply({
      all: false,
      set: value === 0 ? [] : [{ ...limit, value }],
      removed: value === 0 ? [limit] : [],
    });
  };
  const limitOf = (address: string) => table.limitOfAddress(address)?.perSecond;
  change(null, 9);
  change('::1', 3);
  change('::ffff:10.0.0.1', 4);
  assert.deepEqual(['0:0:0:0:0:0:0:1', '10.0.0.1', '10.0.0.2'].map(limitOf), [3, 4, 9]);
  change('[0::1]', 2);
  assert.equal(limitOf('0:0:0:0:0:0:0:1'), 2);
  change('[0::1]', 0);
  assert.equal(limitOf('0:0:0:0:0:0:0:1'), 3);
  change('::1', 0);
  assert.equal(limitOf('0:0:0:0:0:0:0:1'), 9);

  change('client.host', 5);
  change('former.host', 6);
  change('former.host', 0);
  for (const call of found.values()) call('10.0.0.2');
  assert.equal(limitOf('10.0.0.2'), 5);
  table.apply({ all: true, set: [], removed: [] });
  assert.equal(table.limitOfAddress('10.0.0.2'), null);
});

test('a quota is shared by all threads, and unused quota accumulates up to a limit', () => {
  let nowMs = 1_000_000;
  const buffer = QuotaCells.allocate();
  const one = new QuotaCells(buffer, () => nowMs, 10_000);
  const other = new QuotaCells(buffer, () => nowMs, 10_000);
  assert.equal(one.use('ann', 5000, 1000), 0);
  assert.equal(other.use('ann', 5000, 1000), 0);
  assert.equal(one.use('ann', 2000, 1000), 2000);
  assert.equal(other.wait('ann'), 2000);
  assert.equal(other.wait('bob'), 0);
  assert.equal(other.use('ann', -1000, 1000), 1000);
  nowMs += 60_000;
  assert.equal(one.wait('ann'), 0);
  assert.equal(one.use('ann', 11_000, 1000), 1000);
});

test('clients are still throttled when there are more clients than quota cells', () => {
  const cells = new QuotaCells(QuotaCells.allocate(), () => 1_000_000, 1000);
  for (let i = 0; i < 40_000; i++) cells.use(`client ${i}`, 10_000, 1000);
  assert.ok(cells.use('one more', 10_000, 1000) >= 9000);
});

test('without a quota nothing is counted', () => {
  const nothing = new QuotaCells(QuotaCells.allocate(), () => assert.fail('the clock was read'), 1000);
  const quotas = new Quotas(nothing);
  assert.equal(quotas.use(key, ann, 1e9), 0);
  assert.equal(quotas.connect('10.0.0.1'), 0);
  assert.equal(quotas.wait('request_percentage', ann), 0);
});
