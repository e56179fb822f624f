import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiTable } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageCodec } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { type ApiName, canFail, canMatchBy, type Fields } from '#features/embed/faults/api-shapes.ts';
import { planFailure } from '#features/embed/faults/node/failure-plan.ts';
import { Matcher } from '#features/embed/faults/node/matching.ts';

const topicId = 'moKf96qFXlheT5A2kpuclQ';
const code = 56;

function throughWire(codec: MessageCodec, message: object, version: number): Fields {
  const writer = new Writer();
  codec.encode(writer, message, version);
  return codec.decode(new Reader(writer.toBytes()), version) as Fields;
}

/** Requests and responses about partition 1 of topic `t` and about group `g`, with the fields of the version. */
function samples(api: ApiName, version: number): { request: object; response: object } {
  const partitions = [{ index: 1, partition: 1, partitionIndex: 1 }];
  const topics = [{ name: 't', topic: 't', topicId, partitions, partitionData: partitions, partitionIndexes: [1] }];
  const group = { groupId: 'g', topics };
  const special: Partial<Record<ApiName, object>> = {
    Metadata: { topics: [{ name: 't' }] },
    OffsetFetch: version < 8 ? group : { groups: [group] },
    FindCoordinator: version < 4 ? { key: 'g' } : { coordinatorKeys: ['g'], coordinators: [{ key: 'g' }] },
    AddPartitionsToTxn: { v3AndBelowTopics: [{ name: 't', partitions: [1] }] },
    DeleteTopics: version < 6 ? { topicNames: ['t'] } : { topics },
    DescribeGroups: { groups: ['g'] },
  };
  const resources = [{ resourceType: 2, resourceName: 't' }];
  const usual = { ...group, topicData: topics, groupIds: ['g'], groupsNames: ['g'], resources };
  const request = special[api] ?? (canMatchBy(api, 'topic') ? usual : { ...usual, topics: [] });
  return { request, response: api === 'Metadata' ? { topics } : api === 'Fetch' ? {} : request };
}

function codesIn(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, each]) => (/errorCode$/i.test(name) ? [each] : codesIn(each)));
}

test('the injected error appears in every version of every supported API, for any rule selector', async () => {
  let checked = 0;
  for (const row of apiTable.filter(({ name }) => canFail(name as ApiName))) {
    const api = row.name as ApiName;
    const [requests, responses] = await Promise.all([row.loadRequest(), row.loadResponse()]);
    const filters = [
      {},
      ...(canMatchBy(api, 'topic') ? [{ topic: 't' }] : []),
      ...(canMatchBy(api, 'partition') ? [{ topic: 't', partition: 1 }] : []),
      ...(canMatchBy(api, 'group') ? [{ group: 'g' }] : []),
    ];
    // Later versions of AddPartitionsToTxn are sent only by brokers.
    const lastVersion = api === 'AddPartitionsToTxn' ? 3 : row.maxVersion;
    for (let version = row.schemaMinVersion; version <= lastVersion; version++) {
      const sample = samples(api, version);
      const request = throughWire(requests, sample.request, version);
      for (const filter of filters) {
        const about = `${api} v${version} ${JSON.stringify(filter)}`;
        const matcher = new Matcher(filter, api, (id) => (id === topicId ? 't' : undefined));
        assert.ok(matcher.matches(request), about);
        const plan = planFailure(matcher, request, code);
        const served = plan.serve === null ? {} : throughWire(responses, sample.response, version);
        assert.ok(codesIn(throughWire(responses, plan.complete(served), version)).includes(code), about);
        checked += 1;
      }
      const others = [{ topic: 'u' }, { group: 'h' }, ...(api === 'Metadata' ? [] : [{ topic: 't', partition: 2 }])];
      for (const filter of others) {
        assert.ok(
          !new Matcher(filter, api, () => 't').matches(request),
          `${api} v${version} ${JSON.stringify(filter)}`,
        );
      }
    }
  }
  assert.ok(checked > 500, `${checked}`);
});
