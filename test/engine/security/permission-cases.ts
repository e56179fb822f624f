/** Requests of a client that has some permissions and lacks others. */
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';
import type { DifferentialCase } from '../broker/differential-cases.ts';
import { anyAcl } from './acl-cases.ts';

/** Both brokers get the same bytes, which are recent enough for retention to keep. */
const timestampMs = Date.now();

const everyone = 'User:ANONYMOUS';

function rule(resource: keyof typeof aclResource, resourceName: string, more: object = {}): object {
  return {
    resourceType: aclResource[resource],
    resourceName,
    resourcePatternType: aclPattern.literal,
    principal: everyone,
    host: '*',
    operation: aclOperation.All,
    permissionType: aclPermission.deny,
    ...more,
  };
}

const prefixed = { resourcePatternType: aclPattern.prefixed };
const allow = { permissionType: aclPermission.allow, principal: 'User:*' };

/** Resources called secret are forbidden, and topics called seen may only be described. */
export const firstAcls: readonly object[] = [
  rule('Topic', 'secret', prefixed),
  rule('Topic', 'seen', { ...prefixed, ...allow, operation: aclOperation.Describe }),
  rule('Group', 'secret'),
  rule('Group', 'seen', { ...allow, operation: aclOperation.Describe }),
  rule('TransactionalId', 'secret'),
  rule('TransactionalId', 'seen', { ...allow, operation: aclOperation.Describe }),
];

/** The node itself needs some permissions on the cluster. Clients keep these and lose all others. */
export const lastAcls: readonly object[] = [
  rule('Cluster', 'kafka-cluster', { ...allow, operation: aclOperation.ClusterAction }),
];

export const topics = ['open', 'secret', 'seen'] as const;
const names = [...topics, 'secret-missing', 'seen-missing'];
const groups = ['open', 'secret', 'seen'];

function cases(label: string, key: number, from: number, to: number, message: (version: number) => object) {
  return Array.from({ length: to - from + 1 }, (_, index): DifferentialCase => {
    const version = from + index;
    return { label: `${label}, version ${version}`, key, version, message: message(version) };
  });
}

const partitions = [{ partitionIndex: 0 }];
const producer = { producerId: 7n, producerEpoch: 0 };
const named = (version: number, idsSince: number) =>
  topics.map((name) => (version >= idsSince ? { topicId: name } : { name }));

const ofTopics: readonly DifferentialCase[] = [
  ...cases('Metadata of all', apiKey.Metadata, 1, 12, () => ({ topics: null })),
  // Before version 4, clients cannot switch off the creation of missing topics.
  ...cases('Metadata of topics', apiKey.Metadata, 1, 3, () => ({ topics: topics.map((name) => ({ name })) })),
  ...cases('Metadata by name', apiKey.Metadata, 4, 12, (version) => ({
    topics: names.map((name) => ({ name })),
    allowAutoTopicCreation: false,
    ...(version >= 8 ? { includeTopicAuthorizedOperations: true } : {}),
  })),
  ...cases('Metadata by id', apiKey.Metadata, 12, 13, () => ({
    topics: topics.map((topicId) => ({ name: null, topicId })),
    allowAutoTopicCreation: false,
  })),
  ...cases('DescribeTopicPartitions', apiKey.DescribeTopicPartitions, 0, 0, () => ({
    topics: names.map((name) => ({ name })),
    responsePartitionLimit: 100,
  })),
  ...cases('DescribeTopicPartitions of all', apiKey.DescribeTopicPartitions, 0, 0, () => ({
    topics: [],
    responsePartitionLimit: 100,
  })),
  ...cases('ListOffsets', apiKey.ListOffsets, 1, 10, () => ({
    replicaId: -1,
    topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp: -1n }] })),
  })),
  ...cases('OffsetForLeaderEpoch', apiKey.OffsetForLeaderEpoch, 4, 4, () => ({
    replicaId: -1,
    topics: names.map((topic) => ({ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] })),
  })),
  ...cases('DescribeProducers', apiKey.DescribeProducers, 0, 0, () => ({
    topics: names.map((name) => ({ name, partitionIndexes: [0] })),
  })),
  ...cases('DeleteRecords', apiKey.DeleteRecords, 0, 2, () => ({
    topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: 0n }] })),
    timeoutMs: 10_000,
  })),
  ...cases('Fetch by name', apiKey.Fetch, 4, 12, () => ({
    replicaId: -1,
    maxBytes: 1000,
    topics: names.map((topic) => ({ topic, partitions: [{ partition: 0, partitionMaxBytes: 1000 }] })),
  })),
  ...cases('Fetch by id', apiKey.Fetch, 13, 17, () => ({
    maxBytes: 1000,
    topics: topics.map((topicId) => ({ topicId, partitions: [{ partition: 0, partitionMaxBytes: 1000 }] })),
  })),
  ...cases('Produce by name', apiKey.Produce, 9, 12, () => ({
    acks: 1,
    timeoutMs: 10_000,
    topicData: names.map((name) => ({ name, partitionData: [{ index: 0, records: testBatch({ timestampMs }) }] })),
  })),
  ...cases('Produce by id', apiKey.Produce, 13, 13, () => ({
    acks: 1,
    timeoutMs: 10_000,
    topicData: topics.map((topicId) => ({
      topicId,
      partitionData: [{ index: 0, records: testBatch({ timestampMs }) }],
    })),
  })),
  ...cases('DescribeConfigs', apiKey.DescribeConfigs, 1, 4, () => ({
    resources: [
      ...names.map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: ['retention.ms'] })),
      ...groups.map((resourceName) => ({ resourceType: 32, resourceName, configurationKeys: [] })),
    ],
  })),
  ...cases('IncrementalAlterConfigs', apiKey.IncrementalAlterConfigs, 0, 1, () => ({
    resources: names.map((resourceName) => ({
      resourceType: 2,
      resourceName,
      configs: [{ name: 'retention.ms', configOperation: 0, value: '100000' }],
    })),
  })),
  ...cases('CreatePartitions', apiKey.CreatePartitions, 0, 3, () => ({
    topics: names.map((name) => ({ name, count: 5, assignments: null })),
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ...cases('DeleteTopics by name', apiKey.DeleteTopics, 1, 5, () => ({
    topicNames: ['secret', 'seen', 'secret-missing', 'seen-missing'],
    timeoutMs: 10_000,
  })),
];

const ofGroups: readonly DifferentialCase[] = [
  ...cases('FindCoordinator of groups', apiKey.FindCoordinator, 4, 6, () => ({ keyType: 0, coordinatorKeys: groups })),
  ...groups.flatMap((key) => cases(`FindCoordinator of ${key}`, apiKey.FindCoordinator, 0, 3, () => ({ key }))),
  ...cases('DescribeGroups', apiKey.DescribeGroups, 0, 6, (version) => ({
    groups,
    ...(version >= 3 ? { includeAuthorizedOperations: true } : {}),
  })),
  ...groups.flatMap((groupId) => [
    ...cases(`JoinGroup of ${groupId}`, apiKey.JoinGroup, 0, 9, () => ({
      groupId,
      sessionTimeoutMs: 1,
      memberId: 'x',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: new Uint8Array(0) }],
    })),
    ...cases(`Heartbeat of ${groupId}`, apiKey.Heartbeat, 0, 4, () => ({ groupId, generationId: 1, memberId: 'x' })),
    ...cases(`LeaveGroup of ${groupId}`, apiKey.LeaveGroup, 0, 2, () => ({ groupId, memberId: 'x' })),
    ...cases(`SyncGroup of ${groupId}`, apiKey.SyncGroup, 0, 4, () => ({ groupId, generationId: 1, memberId: 'x' })),
    ...cases(`OffsetCommit of ${groupId}`, apiKey.OffsetCommit, 2, 9, () => ({
      groupId,
      topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, committedOffset: 1n }] })),
    })),
    ...cases(`OffsetFetch of ${groupId}`, apiKey.OffsetFetch, 1, 7, () => ({
      groupId,
      topics: names.map((name) => ({ name, partitionIndexes: [0] })),
    })),
    ...cases(`OffsetDelete of ${groupId}`, apiKey.OffsetDelete, 0, 0, () => ({
      groupId,
      topics: names.map((name) => ({ name, partitions })),
    })),
    ...cases(`TxnOffsetCommit of ${groupId}`, apiKey.TxnOffsetCommit, 0, 3, () => ({
      transactionalId: 'open',
      groupId,
      ...producer,
      topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, committedOffset: 1n }] })),
    })),
  ]),
  ...cases('OffsetFetch of several', apiKey.OffsetFetch, 8, 9, () => ({
    groups: [
      ...groups.map((groupId) => ({ groupId, topics: names.map((name) => ({ name, partitionIndexes: [0] })) })),
      { groupId: 'open-too', topics: null },
    ],
  })),
  ...cases('OffsetFetch by id', apiKey.OffsetFetch, 10, 10, (version) => ({
    groups: groups.map((groupId) => ({
      groupId,
      topics: named(version, 10).map((topic) => ({ ...topic, partitionIndexes: [0] })),
    })),
  })),
  ...cases('OffsetCommit by id', apiKey.OffsetCommit, 10, 10, (version) => ({
    groupId: 'open',
    topics: named(version, 10).map((topic) => ({
      ...topic,
      partitions: [{ partitionIndex: 0, committedOffset: 1n }],
    })),
  })),
  ...cases('DeleteGroups', apiKey.DeleteGroups, 0, 2, () => ({ groupsNames: ['secret', 'seen', 'missing'] })),
  ...cases('ListGroups', apiKey.ListGroups, 0, 5, () => ({})),
];

/** None of these needs a share coordinator, which might still be loading. */
const ofShareGroups: readonly DifferentialCase[] = [
  ...cases('ShareGroupDescribe', apiKey.ShareGroupDescribe, 1, 1, () => ({ groupIds: groups })),
  ...cases('DescribeShareGroupOffsets', apiKey.DescribeShareGroupOffsets, 0, 1, () => ({
    groups: groups.map((groupId) => ({
      groupId,
      topics: ['seen-missing', 'secret', 'secret-missing'].map((topicName) => ({ topicName, partitions: [0] })),
    })),
  })),
  ...[...groups, 'open-share'].flatMap((groupId) => [
    ...cases(`ShareGroupHeartbeat of ${groupId}`, apiKey.ShareGroupHeartbeat, 1, 1, () => ({
      groupId,
      memberId: 'x',
      subscribedTopicNames: ['open', 'secret'],
    })),
    ...cases(`AlterShareGroupOffsets of ${groupId}`, apiKey.AlterShareGroupOffsets, 0, 0, () => ({
      groupId,
      topics: ['secret-missing', 'seen-missing', 'open-missing'].map((topicName) => ({ topicName, partitions })),
    })),
    ...cases(`DeleteShareGroupOffsets of ${groupId}`, apiKey.DeleteShareGroupOffsets, 0, 0, () => ({
      groupId,
      topics: names.map((topicName) => ({ topicName })),
    })),
  ]),
];

const ofTransactions: readonly DifferentialCase[] = [
  ...cases('FindCoordinator of ids', apiKey.FindCoordinator, 4, 6, () => ({ keyType: 1, coordinatorKeys: groups })),
  ...['secret', 'seen'].flatMap((transactionalId) => [
    ...cases(`InitProducerId of ${transactionalId}`, apiKey.InitProducerId, 0, 5, () => ({
      transactionalId,
      transactionTimeoutMs: 1000,
    })),
    ...cases(`EndTxn of ${transactionalId}`, apiKey.EndTxn, 0, 5, () => ({
      transactionalId,
      ...producer,
      committed: true,
    })),
    ...cases(`AddOffsetsToTxn of ${transactionalId}`, apiKey.AddOffsetsToTxn, 0, 4, () => ({
      transactionalId,
      ...producer,
      groupId: 'open',
    })),
    ...cases(`Produce with ${transactionalId}`, apiKey.Produce, 9, 11, () => ({
      transactionalId,
      acks: 1,
      timeoutMs: 10_000,
      topicData: names.map((name) => ({
        name,
        partitionData: [{ index: 0, records: testBatch({ timestampMs, isTransactional: true, ...producer }) }],
      })),
    })),
  ]),
  ...cases('AddOffsetsToTxn of a group', apiKey.AddOffsetsToTxn, 0, 4, () => ({
    transactionalId: 'open',
    ...producer,
    groupId: 'secret',
  })),
  ...['open', 'secret'].flatMap((id) =>
    cases(`AddPartitionsToTxn of ${id}`, apiKey.AddPartitionsToTxn, 0, 3, () => ({
      v3AndBelowTransactionalId: id,
      v3AndBelowProducerId: 7n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [...topics].map((name) => ({ name, partitions: [0] })),
    })),
  ),
  ...cases('DescribeTransactions', apiKey.DescribeTransactions, 0, 0, () => ({ transactionalIds: groups })),
  ...cases('ListTransactions', apiKey.ListTransactions, 0, 1, () => ({})),
];

/** The cases that run with `firstAcls`. */
export const firstCases: readonly DifferentialCase[] = [...ofTopics, ...ofGroups, ...ofShareGroups, ...ofTransactions];

/** The cases that run once `lastAcls` have been added. */
export const lastCases: readonly DifferentialCase[] = [
  ...cases('Metadata with operations', apiKey.Metadata, 8, 10, () => ({
    topics: [],
    includeClusterAuthorizedOperations: true,
  })),
  ...cases('Metadata that creates topics', apiKey.Metadata, 12, 12, () => ({
    topics: ['secret-new', 'seen-new'].map((name) => ({ name })),
    allowAutoTopicCreation: true,
  })),
  ...cases('DescribeCluster', apiKey.DescribeCluster, 0, 2, () => ({ includeClusterAuthorizedOperations: true })),
  ...cases('CreateTopics', apiKey.CreateTopics, 2, 7, (version) => ({
    // From version 7 on, the response contains the new topic's ID.
    topics: [...(version < 7 ? ['open-new'] : []), 'secret-new', 'seen-new'].map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
    })),
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ...cases('DeleteTopics by id', apiKey.DeleteTopics, 6, 6, () => ({
    topics: ['secret', 'seen'].map((topicId) => ({ name: null, topicId })),
    timeoutMs: 10_000,
  })),
  ...cases('ListGroups', apiKey.ListGroups, 4, 5, () => ({})),
  ...cases('DescribeAcls', apiKey.DescribeAcls, 1, 3, () => anyAcl),
  ...cases('CreateAcls', apiKey.CreateAcls, 1, 3, () => ({ creations: [rule('Topic', 'x')] })),
  ...cases('DeleteAcls', apiKey.DeleteAcls, 1, 3, () => ({ filters: [anyAcl, anyAcl] })),
  ...cases('DescribeLogDirs', apiKey.DescribeLogDirs, 1, 4, () => ({ topics: null })),
  ...cases('AlterReplicaLogDirs', apiKey.AlterReplicaLogDirs, 1, 2, () => ({
    dirs: [{ path: '/x', topics: [{ name: 'open', partitions: [0, 1] }] }],
  })),
  ...cases('ElectLeaders', apiKey.ElectLeaders, 0, 2, () => ({
    topicPartitions: [{ topic: 'open', partitions: [0] }],
    timeoutMs: 10_000,
  })),
  ...cases('AlterPartitionReassignments', apiKey.AlterPartitionReassignments, 0, 0, () => ({
    topics: [{ name: 'open', partitions: [{ partitionIndex: 0, replicas: [1] }] }],
    timeoutMs: 10_000,
  })),
  ...cases('ListPartitionReassignments', apiKey.ListPartitionReassignments, 0, 0, () => ({
    topics: null,
    timeoutMs: 10_000,
  })),
  ...cases('DescribeClientQuotas', apiKey.DescribeClientQuotas, 0, 1, () => ({ components: [], strict: false })),
  ...cases('AlterClientQuotas', apiKey.AlterClientQuotas, 0, 1, () => ({
    entries: [
      {
        entity: [{ entityType: 'user', entityName: 'x' }],
        ops: [{ key: 'producer_byte_rate', value: 1, remove: false }],
      },
    ],
  })),
  ...cases('ListConfigResources', apiKey.ListConfigResources, 0, 1, () => ({})),
  ...cases('DescribeConfigs of a broker', apiKey.DescribeConfigs, 4, 4, () => ({
    resources: [{ resourceType: 4, resourceName: '1', configurationKeys: null }],
  })),
  ...cases('IncrementalAlterConfigs of a broker', apiKey.IncrementalAlterConfigs, 1, 1, () => ({
    resources: [
      { resourceType: 4, resourceName: '1', configs: [{ name: 'background.threads', configOperation: 0, value: '7' }] },
    ],
  })),
  ...cases('UpdateFeatures', apiKey.UpdateFeatures, 1, 2, () => ({ timeoutMs: 10_000, featureUpdates: [] })),
  ...cases('DescribeQuorum', apiKey.DescribeQuorum, 0, 2, () => ({
    topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
  })),
  ...cases('UnregisterBroker', apiKey.UnregisterBroker, 0, 0, () => ({ brokerId: 77 })),
];
