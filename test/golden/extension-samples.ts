/** Messages with Millrace's extensions. `extensions.txt` has the bytes of the release that introduced each. */
const topicId = 'mr3ab-Z_Qk2x012345678w';
const bytes = (length: number, first: number) => Uint8Array.from({ length }, (_, index) => first + index);

const batches = { topic: 'örders', partition: 3, source: 'backup-1', afterOffset: 2 ** 40, beginOffset: 7 };
const epochs = [
  { epoch: 1, startOffset: 0 },
  { epoch: 100_003, startOffset: 2 ** 33 },
];
const tiered = { logStartOffset: 2, epochs, producerSnapshot: bytes(5, 1) };
const restoreBatches = { ...batches, tiered, timeoutMs: 10_000, batches: bytes(200, 0) };
const probe = { ...restoreBatches, afterOffset: -1, tiered: null, batches: bytes(0, 0) };
const restored = { errorCode: 0, errorMessage: null, endOffset: 2 ** 40, isReplicated: true };
const notRestored = { errorCode: 31, errorMessage: 'no', endOffset: -1, isReplicated: false };
const restoredTopic = { topicId, leaderEpoch: 100_003, nextProducerId: 1n << 60n };
const restoredKeys = { iterations: 4096, storedKey: bytes(32, 1), serverKey: bytes(32, 101) };
const keys = { salt: bytes(4, 1), storedKey: bytes(32, 11), serverKey: bytes(32, 111) };

const expiry = { listener: 'SSL', store: 'keystore', subject: 'CN=a', serial: '01', notAfterMs: 5 };
const dropped = { droppedCount: 2 ** 33 };

const cursor = { generation: 9, position: 1000 };
const joins = [{ topicId, partition: 2, leaderEpoch: 5 }];
const fetchWakeList = {
  brokerEpoch: 2 ** 35,
  maxWaitMs: 500,
  cursors: [cursor, { generation: 0, position: 0 }],
  joins,
};
const ends = { logStartOffset: 7, logEndOffset: 2 ** 33, lastEpoch: 4, lastChecksum: -9 };
const compareLogs = { brokerEpoch: 2 ** 35, logs: [{ ...joins[0], ...ends, uncleanEpoch: 3, unverifiedEpoch: -1 }] };
const entries = [
  { topicId, partition: 0, isAwake: true },
  { topicId, partition: 1, isAwake: false },
];
const wakeList = {
  errorCode: 0,
  pages: [{ shard: 1, ...cursor, entries }],
  rejectedJoins: [{ topicId, partition: 2 }],
};

const shardLoad = {
  sinceMs: 1.5,
  atMs: 2001.25,
  busyMs: 30,
  requests: 4,
  connections: 2,
  partitions: [{ topic: 'orders', partition: 0, bytesIn: 10, bytesOut: 20 }],
  clients: [{ user: 'zoë', clientId: 'c', host: '::1', requests: 4, bytesIn: 10, bytesOut: 20 }],
  groups: [{ group: 'g', isShare: false, members: null, records: 3, seconds: null }],
  delayed: [{ topic: 'orders', partition: 0, waiting: 2, deadLetters: 1, nextDueMs: null }],
};
const lostOffsets = { topic: 'a', partition: 1, firstOffset: 2, lastOffset: 3 };
const tierStatus = {
  address: 's3://bucket/',
  prefix: 'a/',
  layout: 'aiven',
  isLoaded: true,
  total: {
    copyRequests: 1,
    copyBytes: 2,
    copyErrors: 3,
    deleteRequests: 4,
    deleteErrors: 5,
    fetchRequests: 6,
    fetchBytes: 7,
    fetchErrors: 8,
    auxStateRequests: 9,
    auxStateErrors: 10,
    copyLagBytes: 11,
    copyLagSegments: 12,
    deleteLagBytes: 13,
    deleteLagSegments: 14,
    sizeBytes: 15,
    segmentCount: 16,
    unlistedOffsets: 17,
  },
  problems: [{ work: 'copy', reason: 'denied', message: 'AccessDenied', sinceMs: 1_700_000_000_000 }],
  topics: [{ topic: 'orders', sizeBytes: 18 }],
  topicProperties: [{ name: 'remote.log.metadata.topic.num.partitions', value: 5 }],
};
const progress = {
  startOffset: 1,
  endOffset: 9,
  lockedCount: 2,
  waitingCount: 3,
  pausedCount: 1,
  deadLetterCount: 0,
  doneCount: 2,
  deliveries: [0, 5, 1],
  members: [{ memberId: 'm', lockedCount: 2 }],
  deadLetterProblem: null,
};
const nobody = { count: 0, names: [] };
const rebalance = {
  atMs: 1_700_000_000_000,
  protocol: 'consumer',
  epochOrGeneration: 2,
  reason: 'a member joined',
  joined: { count: 1, names: ['c'] },
  left: nobody,
  timedOut: nobody,
};

const silentHosts = [
  { id: 2, epoch: 77 },
  { id: 3, epoch: 2 ** 40 },
];
const mirrored = { topicId, partition: 3, afterOffset: 2 ** 40, offset: 7, batches: bytes(20, 0) };
const alterMirroredLogs = { mirror: 'east', action: 1, timeoutMs: 500, partitions: [mirrored] };
const mirroredLog = {
  errorCode: 0,
  errorMessage: null,
  logStartOffset: 7,
  endOffset: 2 ** 40,
  maxTimestampMs: 2 ** 41,
  cleanedOffset: 8,
  epochs,
  aborted: [{ producerId: 1n << 60n, firstOffset: 9 }],
};
const definition = {
  version: 2,
  state: 'MIRRORING',
  bootstrapServers: 'east:9092',
  sourceClusterId: topicId,
  topicsInclude: ['orders.*'],
  topicsExclude: ['__.*'],
  groupsInclude: ['.*'],
  groupsExclude: [],
  topicPropertiesExclude: [],
  copiesAcls: true,
  schemaRegistryUrl: null,
  throttledRate: 1000,
  replicationFactor: null,
  refreshIntervalMs: 10_000,
  isReverse: false,
  level: 2,
};
const failure = { partition: 1, reason: 'diverged', message: 'no', endOffset: 9, recoveryOffset: 5 };
const mirroredTopic = {
  topic: 'orders',
  aligning: 0,
  mirroring: 2,
  failed: 1,
  lagRecords: 3,
  lagSeconds: 0.5,
  copiedBytes: 70,
  failures: [failure],
  error: null,
};
const sync = [{ task: 'groups', succeededAtMs: 1_700_000_000_000, count: 2, error: null, skipped: ['zoë'] }];
const mirrors = {
  mirrors: [{ name: 'east', definition }],
  reports: [{ name: 'east', version: 2, topics: [mirroredTopic], sync }],
};
const preparePromotion = { mirror: 'east', fencesProducers: true, quietMs: 2000 };
const compaction = {
  generation: 1,
  purgedTombstoneOffset: 2,
  purgedMarkerOffset: 3,
  cleanOffset: 4,
  compactedOffset: 5,
  compactedEpoch: 6,
  lossOffset: 7,
  retainedOffset: -1,
};
const inPartition = (partition: object) => ({ topics: [{ name: 't', partitions: [partition] }] });

export const extensionSamples: readonly (readonly [title: string, name: string, version: number, message: object])[] = [
  ['restore-batches', 'WriteTxnMarkersRequest', 2, { restoreBatches }],
  ['restore-probe', 'WriteTxnMarkersRequest', 1, { restoreBatches: probe }],
  ['restore-result', 'WriteTxnMarkersResponse', 2, { restoreResult: restored }],
  ['restore-error', 'WriteTxnMarkersResponse', 2, { restoreResult: notRestored }],
  ['restored-topic', 'CreateTopicsRequest', 7, { topics: [{ name: 't', restoredTopic }] }],
  ['restored-keys', 'AlterUserScramCredentialsRequest', 0, { upsertions: [{ name: 'u', restoredKeys }] }],
  ['include-keys', 'DescribeUserScramCredentialsRequest', 0, { users: null, includeKeys: true }],
  ['keys', 'DescribeUserScramCredentialsResponse', 0, { results: [{ user: 'u', credentialInfos: [keys] }] }],
  ['hold-commits', 'ListTransactionsRequest', 2, { stateFilters: ['PrepareCommit'], holdCommitsMs: 5000 }],
  ['release-commits', 'ListTransactionsRequest', 0, { holdCommitsMs: 0 }],
  ['fetch-wake-list', 'OffsetForLeaderEpochRequest', 4, { replicaId: 2, fetchWakeList }],
  ['wake-list', 'OffsetForLeaderEpochResponse', 4, { wakeList }],
  ['compare-logs', 'OffsetForLeaderEpochRequest', 4, { replicaId: 2, compareLogs }],
  ['log-verdicts', 'OffsetForLeaderEpochResponse', 4, { logVerdicts: [1, 0, 2] }],
  ['describe-load', 'DescribeLogDirsRequest', 5, { topics: [], describeLoad: { includeGroups: false } }],
  ['describe-load-groups', 'DescribeLogDirsRequest', 2, { topics: [], describeLoad: { includeGroups: true } }],
  ['load', 'DescribeLogDirsResponse', 5, { load: { shards: [shardLoad, null], handoffs: 3 } }],
  [
    'impaired-log-dirs',
    'BrokerHeartbeatRequest',
    2,
    { impairedLogDirs: [{ id: 'moKf96qFXlheT5A2kpuclQ', condition: 4 }] },
  ],
  [
    'log-dir-health',
    'DescribeLogDirsResponse',
    5,
    { results: [{ logDir: '/d', health: { condition: 3, reserveBytes: 4096 } }] },
  ],
  ['include-build', 'DescribeLogDirsRequest', 5, { topics: [], includeBuild: true }],
  ['build', 'DescribeLogDirsResponse', 5, { build: { version: '0.5.0', commit: 'ab' } }],
  ['include-condition', 'DescribeLogDirsRequest', 5, { topics: [], includeCondition: true }],
  [
    'condition',
    'DescribeLogDirsResponse',
    5,
    {
      condition: {
        stalledReplicas: 2,
        certificates: [{ listener: 'SSL', store: 'keystore', subject: 'CN=a', serial: '01', notAfterMs: 5 }],
      },
    },
  ],
  ['registered-expiries', 'ControllerRegistrationRequest', 0, { expiries: { certificates: [expiry] } }],
  ['recorded-expiries', 'RegisterControllerRecord', 0, { expiries: { certificates: [expiry] } }],
  [
    'controller-expiries',
    'DescribeLogDirsResponse',
    5,
    { controllerExpiries: { certificates: [{ controller: 3, ...expiry }] } },
  ],
  [
    'fetch-stray',
    'OffsetForLeaderEpochRequest',
    4,
    { fetchStray: { topic: 'a', topicId: 'moKf96qFXlheT5A2kpuclQ', partition: 1, offset: 2, leaderEpoch: 3 } },
  ],
  [
    'stray-batches',
    'OffsetForLeaderEpochResponse',
    4,
    { strayBatches: { errorCode: 0, batches: Uint8Array.of(1, 2) } },
  ],
  ['describe-scrub', 'DescribeLogDirsRequest', 5, { topics: [], describeScrub: true }],
  [
    'alter-scrub',
    'DescribeLogDirsRequest',
    5,
    { topics: [], alterScrub: { start: { topics: ['a'], bytesPerSecond: 5 }, acceptLoss: lostOffsets } },
  ],
  [
    'scrub',
    'DescribeLogDirsResponse',
    5,
    {
      scrub: {
        pass: null,
        completedMs: 1,
        unresolvedCount: 1,
        corruptions: [{ ...lostOffsets, state: 'lost', detail: 'd' }],
      },
    },
  ],
  ['describe-stray-logs', 'DescribeLogDirsRequest', 5, { topics: [], describeStrayLogs: { page: { after: 'a' } } }],
  [
    'stray-logs',
    'DescribeLogDirsResponse',
    5,
    {
      strayLogs: {
        count: 2,
        logs: [{ directory: '/d', name: 'n', sizeBytes: 1, ageMs: 2, keptBecause: null }],
        unreadDirectories: ['/e'],
      },
    },
  ],
  [
    'remove-stray-logs',
    'DescribeLogDirsRequest',
    5,
    { topics: [], alterScrub: { removeStrayLogs: [{ directory: '/d', name: 'n' }] } },
  ],
  ['end-waits', 'DescribeLogDirsRequest', 5, { topics: [], alterScrub: { endWaits: true } }],
  ['broker-lost-metadata', 'BrokerRegistrationRequest', 4, { brokerId: 1, hasLostMetadata: true }],
  ['controller-lost-metadata', 'ControllerRegistrationRequest', 0, { controllerId: 1, hasLostMetadata: true }],
  ['describe-tier-status', 'DescribeLogDirsRequest', 5, { topics: [], describeTierStatus: true }],
  ['tier-status', 'DescribeLogDirsResponse', 5, { tierStatus }],
  ['tier-silent', 'DescribeLogDirsResponse', 5, { tierStatus: 'silent' }],
  ['describe-progress', 'ShareAcknowledgeRequest', 2, { groupId: 'g', memberId: '', describeProgress: true }],
  ['mark-suspects', 'ShareFetchRequest', 2, { markSuspects: true }],
  [
    'suspect',
    'ShareFetchResponse',
    2,
    { responses: [{ partitions: [{ records: bytes(1, 1), acquiredRecords: [{ isSuspect: true }] }] }] },
  ],
  [
    'uncounted',
    'ShareAcknowledgeRequest',
    2,
    { topics: [{ partitions: [{ acknowledgementBatches: [{ acknowledgeTypes: [2], isUncounted: true }] }] }] },
  ],
  ['progress', 'ShareAcknowledgeResponse', 2, { responses: [{ topicId, partitions: [{ progress }] }] }],
  ['include-rebalances', 'DescribeGroupsRequest', 6, { groups: ['g'], includeRebalances: true }],
  ['rebalances', 'DescribeGroupsResponse', 6, { groups: [{ groupId: 'g', rebalances: [rebalance] }] }],
  ['describe-unclean-epochs', 'ListOffsetsRequest', 8, { describeUncleanEpochs: true }],
  ['unclean-epochs', 'ListOffsetsResponse', 8, inPartition({ uncleanEpochs: { unclean: 7, unverified: -1 } })],
  ['unread-offsets', 'ListOffsetsRequest', 9, inPartition({ timestamp: -1n, unreadOffsets: [-5n, 3n, 1n << 62n] })],
  ['unread-timestamps', 'ListOffsetsResponse', 6, inPartition({ offset: 9n, unreadTimestamps: [-2n, 1n << 40n] })],
  ['silent-hosts', 'BrokerHeartbeatRequest', 2, { brokerId: 1, offlineLogDirs: [topicId], silentHosts }],
  ['forwarded-address', 'ApiVersionsRequest', 4, { clientSoftwareName: 'm', forwardedAddress: bytes(43, 1) }],
  ['include-private-apis', 'ApiVersionsRequest', 4, { clientSoftwareName: 'm', includePrivateApis: true }],
  ['topology-description', 'StreamsGroupTopologyValue', 0, { epoch: 1, description: bytes(9, 1) }],
  [
    'error-message',
    'ShareAcknowledgeRequest',
    2,
    {
      topics: [{ topicId, partitions: [{ acknowledgementBatches: [{ acknowledgeTypes: [3], errorMessage: 'zoë' }] }] }],
    },
  ],
  ['alter-mirrored-logs', 'WriteTxnMarkersRequest', 2, { alterMirroredLogs }],
  ['mirrored-logs', 'WriteTxnMarkersResponse', 2, { mirroredLogs: { errorCode: 0, partitions: [mirroredLog] } }],
  ['describe-mirrors', 'DescribeLogDirsRequest', 5, { topics: [], describeMirrors: true }],
  ['mirrors', 'DescribeLogDirsResponse', 5, { mirrors }],
  ['prepare-promotion', 'DescribeLogDirsRequest', 5, { topics: [], preparePromotion }],
  ['promotion', 'DescribeLogDirsResponse', 5, { promotion: { blockers: ['no'], isFatal: false, groupCount: 2 } }],
  ['from-mirror', 'CreatePartitionsRequest', 3, { topics: [{ name: 't', count: 2 }], isFromMirror: true }],
  ['awaits-commit', 'FetchRequest', 17, { topics: [{ partitions: [{ partition: 1, awaitsCommit: true }] }] }],
  ['flushed-offset', 'FetchRequest', 17, { topics: [{ partitions: [{ fetchOffset: 9n, flushedOffset: 7 }] }] }],
  ['lost-records', 'ListOffsetsResponse', 9, { topics: [{ partitions: [{ hasLostRecords: true }] }] }],
  [
    'flushes',
    'DescribeLogDirsResponse',
    5,
    { flushes: { directories: [{ logDir: '/d', slowFlushMs: 80, fileSystem: 0xef53, kernel: '6.1', logCount: 3 }] } },
  ],
  ['detects-overwrites', 'FetchRequest', 17, { detectsOverwrites: true }],
  ['compaction', 'FetchResponse', 17, { responses: [{ topicId, partitions: [{ compaction }] }] }],
  ['log-bytes', 'FetchResponse', 17, { responses: [{ topicId, partitions: [{ logBytes: 276 }] }] }],
  ['dropped-write', 'WriteShareGroupStateRequest', 1, { topics: [{ partitions: [dropped] }] }],
  ['dropped-read', 'ReadShareGroupStateResponse', 0, { results: [{ partitions: [dropped] }] }],
  ['dropped-summary', 'ReadShareGroupStateSummaryResponse', 1, { results: [{ partitions: [dropped] }] }],
  ['dropped-offsets', 'DescribeShareGroupOffsetsResponse', 1, { groups: [{ topics: [{ partitions: [dropped] }] }] }],
  ['dropped-snapshot', 'ShareSnapshotValue', 0, dropped],
  ['dropped-update', 'ShareUpdateValue', 0, dropped],
  ['known-voters', 'VoteRequest', 2, { topics: [{ partitions: [{ knownVoters: { ids: [1, 2] } }] }] }],
  ['store-problems', 'DescribeLogDirsResponse', 4, { storeProblems: { warnings: ['why'] } }],
  ['registered-store-warnings', 'ControllerRegistrationRequest', 0, { storeWarnings: { texts: ['why'] } }],
  ['recorded-store-warnings', 'RegisterControllerRecord', 0, { storeWarnings: { texts: ['why'] } }],
  [
    'controller-store-warnings',
    'DescribeLogDirsResponse',
    4,
    { controllerStoreWarnings: { warnings: [{ controller: 3, text: 'why' }] } },
  ],
  ['rejected-stores', 'DescribeLogDirsResponse', 4, { rejectedStores: { warnings: ['why'] } }],
  ['pinned-load', 'DescribeLogDirsResponse', 4, { pinnedLoad: { shard: 1, recommendedShards: 4 } }],
  ['log-epoch', 'AlterPartitionRequest', 3, { topics: [{ partitions: [{ logEpoch: 7 }] }] }],
  ['stop-request', 'BrokerHeartbeatRequest', 2, { stopRequest: { incarnationId: topicId, pauseMs: 30_000 } }],
  ['stop-verdict', 'BrokerHeartbeatResponse', 2, { stopVerdict: { mayStop: true, reason: 'why' } }],
  ['node-to-stop', 'ElectLeadersRequest', 2, { topicPartitions: [], nodeToStop: 0 }],
  ['planned-stop-verdict', 'ElectLeadersResponse', 2, { stopVerdict: { mayStop: false, reason: 'why' } }],
  ['broker-may-stop', 'RegisterBrokerRecord', 3, { mayStop: true }],
  ['broker-now-may-stop', 'BrokerRegistrationChangeRecord', 0, { mayStop: true }],
  ['controller-may-stop', 'RegisterControllerRecord', 0, { mayStop: true }],
  ['registered-properties', 'ControllerRegistrationRequest', 0, { properties: [{ name: 'a', value: 'b' }] }],
  ['recorded-properties', 'RegisterControllerRecord', 0, { properties: [{ name: 'a', value: 'b' }] }],
  ['include-properties', 'DescribeQuorumRequest', 2, { includeProperties: true }],
  ['controller-properties', 'DescribeQuorumResponse', 2, { properties: [{ id: 3, name: 'a', value: 'b' }] }],
];
