import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { alterConfigs } from '#engine/controller/apis/33-alter-configs.ts';
import { incrementalAlterConfigs } from '#engine/controller/apis/44-incremental-alter-configs.ts';
import type { Decision } from '#engine/controller/decision.ts';
import type { IncrementalAlterConfigsRequest } from '#engine/protocol/generated/incremental-alter-configs-request.js';
import { brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

const topic = 2;
const broker = 4;
const set = 0;
const remove = 1;
const append = 2;
const subtract = 3;

type Change = readonly [name: string, operation: number, value: string | null];

function incremental(type: number, name: string, changes: readonly Change[]): object {
  const configs = changes.map(([key, configOperation, value]) => ({ name: key, configOperation, value }));
  return { resources: [{ resourceType: type, resourceName: name, configs }], validateOnly: false };
}

function all(type: number, name: string, values: readonly (readonly [string, string | null])[]): object {
  const configs = values.map(([key, value]) => ({ name: key, value }));
  return { resources: [{ resourceType: type, resourceName: name, configs }], validateOnly: false };
}

function fixtureWithTopic(): DecisionFixture {
  const fixture = new DecisionFixture();
  const wanted = { name: 'a', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  fixture.run(createTopics, 7, { topics: [wanted], timeoutMs: 1, validateOnly: false });
  return fixture;
}

/** A summary of the records: [name, value] for configs, and [topic] for cleared ELRs. */
function written({ records }: Decision<unknown>): unknown[] {
  return records.map(({ message }) =>
    'value' in message && 'name' in message ? [message.name, message.value] : Object.values(message),
  );
}

/** Observed on Apache Kafka 4.3.1 with node ID 1. */
const errors: readonly (readonly [type: number, name: string, change: Change, code: number, message: string | null])[] =
  [
    [topic, 'a', ['retention.ms', append, '1'], 40, "Can't APPEND to key retention.ms because its type is not LIST."],
    [
      topic,
      'a',
      ['retention.ms', subtract, '1'],
      40,
      "Can't SUBTRACT to key retention.ms because its type is not LIST.",
    ],
    [topic, 'a', ['retention.ms', set, null], 42, 'Null value not supported for : retention.ms'],
    [topic, 'a', ['foo', set, '1'], 40, 'Unknown topic config name: foo'],
    [topic, 'nope', ['retention.ms', set, '1'], 3, "The topic 'nope' does not exist."],
    [topic, '..', ['retention.ms', set, '1'], 17, "Topic name is invalid: '..' is not allowed"],
    // If several errors apply, the precedence is: operation, name, value, missing resource.
    [topic, 'nope', ['foo', set, '1'], 40, 'Unknown topic config name: foo'],
    [
      topic,
      'nope',
      ['min.insync.replicas', set, '0'],
      40,
      'Invalid value 0 for configuration min.insync.replicas: Value must be at least 1',
    ],
    [topic, 'nope', ['retention.ms', set, null], 42, 'Null value not supported for : retention.ms'],
    [topic, '..', ['foo', set, '1'], 17, "Topic name is invalid: '..' is not allowed"],
    [topic, '..', ['flush.ms', append, '1'], 40, "Can't APPEND to key flush.ms because its type is not LIST."],
    [topic, '', ['foo', 7, '1'], -1, null],
    [32, '', ['foo', append, '1'], 40, "Can't APPEND to key foo because its type is not LIST."],
    [topic, '', ['retention.ms', set, '1'], 42, 'Default topic resources are not allowed.'],
    [
      topic,
      'a',
      ['retention.ms', set, 'x'],
      40,
      'Invalid value x for configuration retention.ms: Not a number of type LONG',
    ],
    [topic, 'a', ['retention.ms', 7, 'x'], -1, null],
    [9, 'a', ['x', set, '1'], 42, 'Unknown resource type 9'],
    [0, 'a', ['x', set, '1'], 42, 'Unknown resource type 0'],
    [broker, '-1', ['log.retention.ms', set, '1'], 42, 'Invalid negative broker ID.'],
    [broker, 'x', ['log.retention.ms', set, '1'], 42, 'Unable to parse broker name as a base 10 number.'],
    [broker, '77', ['log.retention.ms', set, '1'], 102, 'No node with id 77 found.'],
    [broker, '1', ['node.id', set, '7'], 42, 'Cannot update these configs dynamically: [node.id]'],
    [
      broker,
      '1',
      ['log.retention.ms', set, 'zz'],
      42,
      'Invalid value zz for configuration log.retention.ms: Not a number of type LONG',
    ],
    [
      broker,
      '',
      ['advertised.listeners', set, 'PLAINTEXT://x:1'],
      42,
      'Cannot update these configs dynamically: [advertised.listeners]',
    ],
    [
      broker,
      '',
      ['cordoned.log.dirs', set, '/d'],
      42,
      'Cannot update these configs at default cluster level, broker id must be specified: [cordoned.log.dirs]',
    ],
    [
      broker,
      '',
      ['min.insync.replicas', remove, null],
      40,
      'Cluster-level min.insync.replicas cannot be removed while ELR is enabled.',
    ],
    [
      broker,
      '1',
      ['min.insync.replicas', set, '2'],
      40,
      'Broker-level min.insync.replicas cannot be altered while ELR is enabled.',
    ],
    [
      broker,
      '1',
      ['log.retention.ms', append, 'x'],
      40,
      'Config value append is not allowed for config key: log.retention.ms',
    ],
    [16, 'subm', ['interval', set, '1000'], 42, 'Unknown client metrics configuration: interval'],
    [32, 'grp', ['foo', set, '1'], 40, 'Unknown group config name: foo'],
    [32, '', ['consumer.session.timeout.ms', set, '50000'], 42, 'Default group resources are not allowed.'],
  ];

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('IncrementalAlterConfigs', () => {
  for (const [type, name, change, code, message] of errors) {
    it(`refuses ${change[0]} of ${type}:${name} with ${code}: ${message}`, () => {
      const decision = fixtureWithTopic().run(incrementalAlterConfigs, 1, incremental(type, name, [change]));
      assert.deepEqual(decision.records, []);
      const expected = { errorCode: code, errorMessage: message, resourceType: type, resourceName: name };
      assert.deepEqual(decision.response.responses, [expected]);
    });
  }

  it('writes records only for values that change', () => {
    const fixture = fixtureWithTopic();
    const steps: readonly (readonly [Change, unknown[]])[] = [
      [['retention.ms', set, '123'], [['retention.ms', '123']]],
      [['retention.ms', set, '123'], []],
      [['retention.ms', remove, null], [['retention.ms', null]]],
      [['retention.ms', remove, null], []],
      [['foo', remove, null], []],
      [['cleanup.policy', append, 'compact'], [['cleanup.policy', 'delete,compact']]],
      [['cleanup.policy', append, 'compact'], []],
      [['cleanup.policy', subtract, 'delete'], [['cleanup.policy', 'compact']]],
      [['cleanup.policy', subtract, 'compact'], [['cleanup.policy', '']]],
      [['cleanup.policy', subtract, 'nothere'], []],
      [['leader.replication.throttled.replicas', append, '0:1'], [['leader.replication.throttled.replicas', '0:1']]],
      [
        ['leader.replication.throttled.replicas', append, '1:1,2:1'],
        [['leader.replication.throttled.replicas', '0:1,1:1,2:1']],
      ],
      [
        ['leader.replication.throttled.replicas', subtract, '0:1,2:1'],
        [['leader.replication.throttled.replicas', '1:1']],
      ],
      [
        ['min.insync.replicas', set, '2'],
        [['min.insync.replicas', '2'], ['a']],
      ],
    ];
    for (const [change, expected] of steps) {
      const decision = fixture.run(incrementalAlterConfigs, 1, incremental(topic, 'a', [change]));
      assert.deepEqual(written(decision), expected, JSON.stringify(change));
      assert.equal(decision.response.responses?.[0].errorCode, 0);
    }
    const cluster = fixture.run(
      incrementalAlterConfigs,
      1,
      incremental(broker, '', [['min.insync.replicas', set, '2']]),
    );
    assert.deepEqual(written(cluster), [['min.insync.replicas', '2'], ['']]);
  });

  it('leaves the validation of dynamic broker configs to the brokers', () => {
    const fetchers = incremental(broker, '', [['num.replica.fetchers', set, '8']]);
    const decision = fixtureWithTopic().run(incrementalAlterConfigs, 1, fetchers);
    assert.deepEqual(written(decision), [['num.replica.fetchers', '8']]);
  });

  it('writes broker configs even if unchanged, because the files that they refer to may have changed', () => {
    const fixture = fixtureWithTopic();
    const change = incremental(broker, '1', [['listener.name.x.ssl.keystore.location', set, '/k']]);
    for (let i = 0; i < 2; i++) {
      const decision = fixture.run(incrementalAlterConfigs, 1, change);
      assert.deepEqual(written(decision), [['listener.name.x.ssl.keystore.location', '/k']]);
    }
    const whole = all(broker, '1', [['listener.name.x.ssl.keystore.location', '/k']]);
    assert.equal(fixture.run(alterConfigs, 2, whole).records.length, 1);
  });

  it('cordons directories from metadata.version 4.3-IV0 on', () => {
    const fixture = fixtureWithTopic();
    const level = (featureLevel: number): void =>
      fixture.apply([{ apiKey: 12, version: 0, message: { name: 'metadata.version', featureLevel } }]);
    const change = (operation: number, value: string | null): unknown => {
      const request = incremental(broker, '1', [['cordoned.log.dirs', operation, value]]);
      const { errorCode, errorMessage } = fixture.run(incrementalAlterConfigs, 1, request).response.responses![0]!;
      return [errorCode, errorMessage];
    };
    const tooOld =
      'The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0';
    level(29);
    assert.deepEqual(
      [change(set, '*'), change(remove, null)],
      [
        [40, tooOld],
        [40, tooOld],
      ],
    );
    level(30);
    assert.deepEqual(change(set, '*'), [0, null]);
    level(29);
    assert.deepEqual(
      [change(set, '*'), change(remove, null)],
      [
        [0, null],
        [0, null],
      ],
    );
  });

  it('lets a directly connected client uncordon directories, but not cordon them', () => {
    const fixture = fixtureWithTopic();
    const change = (value: string, isForwarded: boolean): number | undefined => {
      const request = incremental(broker, '2', [['cordoned.log.dirs', set, value]]) as IncrementalAlterConfigsRequest;
      const decision = incrementalAlterConfigs({ ...fixture.context(1), isForwarded }, request);
      fixture.apply(decision.records);
      return decision.response.responses?.[0]?.errorCode;
    };
    fixture.apply([brokerRecord(2, false, 8)]);
    const codes = [change('/a', false), change('/a, /b', true), change('/b,/c', false), change('/b', false)];
    assert.deepEqual([...codes, change('', false)], [40, 0, 40, 0, 0]);
  });

  it('refuses keys and resources given twice', () => {
    const fixture = fixtureWithTopic();
    const twice: Change[] = [
      ['retention.ms', set, '5'],
      ['retention.ms', set, '6'],
    ];
    const keys = fixture.run(incrementalAlterConfigs, 1, incremental(topic, 'a', twice));
    assert.equal(keys.response.responses?.[0].errorMessage, 'Error due to duplicate config keys');
    const resource = { resourceType: topic, resourceName: 'a', configs: [] };
    const both = fixture.run(incrementalAlterConfigs, 1, {
      resources: [resource, { ...resource }],
      validateOnly: false,
    });
    assert.deepEqual(
      both.response.responses?.map(({ errorCode, errorMessage }) => [errorCode, errorMessage]),
      [
        [42, 'Each resource must appear at most once.'],
        [42, 'Each resource must appear at most once.'],
      ],
    );
  });
});

describe('AlterConfigs', () => {
  it('deletes configs that the request omits', () => {
    const fixture = fixtureWithTopic();
    const first = [
      ['flush.ms', '7'],
      ['retention.ms', '8'],
    ] as const;
    assert.deepEqual(written(fixture.run(alterConfigs, 2, all(topic, 'a', first))), first);
    const second = fixture.run(alterConfigs, 2, all(topic, 'a', [['flush.ms', '7']]));
    assert.deepEqual(written(second), [['retention.ms', null]]);
  });

  it('returns the same errors as Kafka', () => {
    const fixture = fixtureWithTopic();
    const refuse = (request: object) => {
      const { response, records } = fixture.run(alterConfigs, 2, request);
      assert.deepEqual(records, []);
      return [response.responses?.[0].errorCode, response.responses?.[0].errorMessage];
    };
    const elr = 'Cluster-level min.insync.replicas cannot be removed while ELR is enabled.';
    assert.deepEqual(refuse(all(broker, '', [['log.retention.ms', '5']])), [40, elr]);
    const nothing = 'Null value not supported for : flush.ms';
    assert.deepEqual(refuse(all(topic, 'a', [['flush.ms', null]])), [42, nothing]);
    assert.deepEqual(refuse(all(topic, 'a', [['foo', '1']])), [40, 'Unknown topic config name: foo']);
    assert.deepEqual(refuse(all(topic, 'nope', [])), [3, "The topic 'nope' does not exist."]);
    assert.deepEqual(refuse(all(topic, 'nope', [['foo', '1']])), [40, 'Unknown topic config name: foo']);
  });
});
