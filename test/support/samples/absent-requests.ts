/** A sample request for each API whose feature may be disabled or unsupported, keyed by API name. */

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const empty = new Uint8Array(0);
const acl = { hostFilter: null, operation: 1, patternTypeFilter: 1, permissionType: 1, principalFilter: null };
const filter = { ...acl, resourceTypeFilter: 1, resourceNameFilter: null };
const producer = { producerId: 7n, producerEpoch: 0 };
const ofTopicId = (partition: object) => [{ topicId, partitions: [partition] }];

type RequestOf = (version: number) => object;

export const absentRequests: Readonly<Record<string, RequestOf>> = {
  SaslHandshake: () => ({ mechanism: 'PLAIN' }),
  AddPartitionsToTxn: (version) => {
    const topics = [{ name: 'absent', partitions: [0] }];
    if (version >= 4) return { transactions: [{ transactionalId: 'x', ...producer, verifyOnly: false, topics }] };
    return {
      v3AndBelowTransactionalId: 'x',
      v3AndBelowProducerId: 7n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: topics,
    };
  },
  AddOffsetsToTxn: () => ({ transactionalId: 'x', ...producer, groupId: 'g' }),
  EndTxn: () => ({ transactionalId: 'x', ...producer, committed: true }),
  WriteTxnMarkers: () => ({
    markers: [
      { ...producer, transactionResult: true, topics: [{ name: 't', partitionIndexes: [0, 1] }], coordinatorEpoch: 0 },
    ],
  }),
  TxnOffsetCommit: (version) => ({
    transactionalId: 'x',
    groupId: 'g',
    ...producer,
    topics: [
      {
        ...(version >= 6 ? { topicId } : { name: 't' }),
        partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: null }],
      },
    ],
  }),
  DescribeAcls: () => filter,
  CreateAcls: () => ({
    creations: [
      {
        resourceType: 2,
        resourceName: 't',
        resourcePatternType: 3,
        principal: 'User:a',
        host: '*',
        operation: 3,
        permissionType: 3,
      },
    ],
  }),
  DeleteAcls: () => ({ filters: [filter, filter] }),
  SaslAuthenticate: () => ({ authBytes: Buffer.from('x') }),
  CreateDelegationToken: () => ({ renewers: [], maxLifetimeMs: -1n }),
  RenewDelegationToken: () => ({ hmac: empty, renewPeriodMs: -1n }),
  ExpireDelegationToken: () => ({ hmac: empty, expiryTimePeriodMs: -1n }),
  DescribeDelegationToken: () => ({ owners: null }),
  DescribeClientQuotas: () => ({ components: [], strict: false }),
  AlterClientQuotas: () => ({
    entries: [
      { entity: [{ entityType: 'client-id', entityName: 'x' }], ops: [{ key: 'producer_byte_rate', value: 1 }] },
    ],
    validateOnly: false,
  }),
  DescribeUserScramCredentials: () => ({ users: [{ name: 'a' }, { name: 'b' }, { name: 'b' }] }),
  AlterUserScramCredentials: () => ({ deletions: [{ name: 'a', mechanism: 1 }], upsertions: [] }),
  DescribeTransactions: () => ({ transactionalIds: ['x', 'y'] }),
  ListTransactions: () => ({ stateFilters: ['Ongoing', 'Strange'], producerIdFilters: [] }),
  ConsumerGroupHeartbeat: () => ({
    groupId: 'g',
    memberId: 'm',
    memberEpoch: 0,
    rebalanceTimeoutMs: 1000,
    subscribedTopicNames: ['t'],
    topicPartitions: [],
  }),
  ConsumerGroupDescribe: () => ({ groupIds: ['g', 'h'], includeAuthorizedOperations: false }),
  ShareGroupHeartbeat: () => ({ groupId: 'g', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['t'] }),
  ShareGroupDescribe: () => ({ groupIds: ['g', 'h'], includeAuthorizedOperations: false }),
  ShareFetch: () => ({ groupId: 'g', memberId: topicId, topics: ofTopicId({ partitionIndex: 0 }) }),
  ShareAcknowledge: () => ({ groupId: 'g', memberId: topicId, topics: ofTopicId({ partitionIndex: 0 }) }),
  InitializeShareGroupState: () => ({ groupId: 'g', topics: ofTopicId({ partition: 0 }) }),
  ReadShareGroupState: () => ({ groupId: 'g', topics: ofTopicId({ partition: 0 }) }),
  WriteShareGroupState: () => ({ groupId: 'g', topics: ofTopicId({ partition: 0 }) }),
  DeleteShareGroupState: () => ({ groupId: 'g', topics: ofTopicId({ partition: 0 }) }),
  ReadShareGroupStateSummary: () => ({ groupId: 'g', topics: ofTopicId({ partition: 0 }) }),
  StreamsGroupHeartbeat: () => ({ groupId: 'g', memberId: 'm', memberEpoch: 0 }),
  StreamsGroupDescribe: () => ({ groupIds: ['g', 'h'], includeAuthorizedOperations: false }),
  StreamsGroupTopologyDescriptionUpdate: () => ({
    groupId: 'g',
    memberId: 'm',
    topologyEpoch: 0,
    topologyDescription: { subtopologies: [], globalStores: [] },
  }),
  DescribeShareGroupOffsets: () => ({
    groups: [
      { groupId: 'g', topics: [{ topicName: 't', partitions: [0] }] },
      { groupId: 'h', topics: null },
    ],
  }),
  AlterShareGroupOffsets: () => ({
    groupId: 'g',
    topics: [{ topicName: 't', partitions: [{ partitionIndex: 0, startOffset: 0n }] }],
  }),
  DeleteShareGroupOffsets: () => ({ groupId: 'g', topics: [{ topicName: 't' }] }),
};
