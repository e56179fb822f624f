import type { TopicId } from '../../base/brands.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';
import { type ApiRow, apiRow } from '../../protocol/api-table.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { Reader } from '../../protocol/reader.ts';
import { checkedBy, inHandler, needs, nothing } from '../../security/checks/authorisation.ts';
import {
  checkAlterReplicaLogDirs,
  checkDescribeClientQuotas,
  checkFindCoordinator,
  describeCluster,
  mayDescribeAcls,
  onCluster,
} from '../../security/checks/cluster.ts';
import { checkConsumerGroupDescribe, checkConsumerGroupHeartbeat } from '../../security/checks/consumer-groups.ts';
import {
  checkDeleteGroups,
  checkDescribeGroups,
  checkJoinGroup,
  checkListGroups,
  checkMember,
  checkOffsetCommit,
  checkOffsetDelete,
} from '../../security/checks/groups.ts';
import { checkOffsetFetch } from '../../security/checks/offset-fetch.ts';
import { checkStreamsGroupDescribe, checkStreamsGroupHeartbeat } from '../../security/checks/streams-groups.ts';
import { mayDescribeTokens } from '../../security/checks/tokens.ts';
import {
  checkDeleteRecords,
  checkDescribeProducers,
  checkListOffsets,
  checkOffsetForLeaderEpoch,
} from '../../security/checks/topics.ts';
import {
  checkAddOffsetsToTxn,
  checkAddPartitionsToTxn,
  checkDescribeTransactions,
  checkInitProducerId,
  checkListTransactions,
  checkTransaction,
  checkTxnOffsetCommit,
  checkWriteTxnMarkers,
} from '../../security/checks/transactions.ts';
import { type Api, type ApiHandler, decoded, forwarded, handlersOf, withServices } from '../api.ts';
import type { LogInServices } from '../log-in.ts';
import { privateApis } from '../private-apis/table.ts';
import type { BrokerServices } from '../services.ts';
import { throttle } from '../throttle.ts';
import { produceHandler } from './00-produce.ts';
import { fetchHandler } from './01-fetch.ts';
import { handleListOffsets } from './02-list-offsets.ts';
import { handleMetadata } from './03-metadata.ts';
import { handleOffsetCommit } from './08-offset-commit.ts';
import { handleOffsetFetch } from './09-offset-fetch.ts';
import { handleFindCoordinator } from './10-find-coordinator.ts';
import { handleJoinGroup } from './11-join-group.ts';
import { handleHeartbeat } from './12-heartbeat.ts';
import { handleLeaveGroup } from './13-leave-group.ts';
import { handleSyncGroup } from './14-sync-group.ts';
import { handleDescribeGroups } from './15-describe-groups.ts';
import { handleListGroups } from './16-list-groups.ts';
import { handleSaslHandshake } from './17-sasl-handshake.ts';
import { apiVersions } from './18-api-versions.ts';
import { handleDeleteRecords } from './21-delete-records.ts';
import { handleInitProducerId } from './22-init-producer-id.ts';
import { handleOffsetForLeaderEpoch } from './23-offset-for-leader-epoch.ts';
import { handleAddPartitionsToTxn } from './24-add-partitions-to-txn.ts';
import { handleAddOffsetsToTxn } from './25-add-offsets-to-txn.ts';
import { handleEndTxn } from './26-end-txn.ts';
import { handleWriteTxnMarkers } from './27-write-txn-markers.ts';
import { handleTxnOffsetCommit } from './28-txn-offset-commit.ts';
import { handleDescribeAcls } from './29-describe-acls.ts';
import { handleDescribeConfigs, mayDescribeConfigs } from './32-describe-configs.ts';
import { handleAlterReplicaLogDirs } from './34-alter-replica-log-dirs.ts';
import { handleDescribeLogDirs } from './35-describe-log-dirs.ts';
import { handleSaslAuthenticate } from './36-sasl-authenticate.ts';
import { handleDeleteGroups } from './42-delete-groups.ts';
import { handleAlterConfigs } from './44-incremental-alter-configs.ts';
import { handleOffsetDelete } from './47-offset-delete.ts';
import { handleDescribeClientQuotas } from './48-describe-client-quotas.ts';
import {
  handleDescribeUserScramCredentials,
  mayDescribeScramCredentials,
} from './50-describe-user-scram-credentials.ts';
import { handleDescribeCluster } from './60-describe-cluster.ts';
import { handleDescribeProducers } from './61-describe-producers.ts';
import { handleDescribeTransactions } from './65-describe-transactions.ts';
import { listTransactions } from './66-list-transactions.ts';
import { handleConsumerGroupHeartbeat } from './68-consumer-group-heartbeat.ts';
import { handleConsumerGroupDescribe } from './69-consumer-group-describe.ts';
import { handleGetTelemetrySubscriptions } from './71-get-telemetry-subscriptions.ts';
import { handlePushTelemetry } from './72-push-telemetry.ts';
import { handleListConfigResources } from './74-list-config-resources.ts';
import { handleDescribeTopicPartitions } from './75-describe-topic-partitions.ts';
import { handleShareFetch } from './78-share-fetch.ts';
import { handleShareAcknowledge } from './79-share-acknowledge.ts';
import { handleStreamsGroupHeartbeat } from './88-streams-group-heartbeat.ts';
import { handleStreamsGroupDescribe } from './89-streams-group-describe.ts';
import { handleStreamsGroupTopologyDescriptionUpdate } from './93-streams-group-topology-description-update.ts';
import { configSources } from './config-sources.ts';
import { handleDescribeDelegationToken, refusedChange, refusedCreation, tokenChange } from './delegation-tokens.ts';
import { shareGroupApis } from './share-group-rows.ts';
import { withUnreadTimestamps } from './unread-timestamps.ts';
import { withDirectories } from './with-directories.ts';

const readGroup = needs('Read', 'Group');
const createInternalTopic = { ...needs('Create', 'Topic', 'if it creates the topic'), isInHandler: true } as const;
const describeGroup = needs('Describe', 'Group');
const describeTopic = needs('Describe', 'Topic');
const writeId = needs('Write', 'TransactionalId');
const describeId = needs('Describe', 'TransactionalId');

const toController = forwarded<BrokerServices>((request, answered, { services }) =>
  services.forward(request, answered),
);

const logIns = (services: BrokerServices): LogInServices => services.logIns;
/** The answer of the controller begins with the time that the client must wait. */
const changeOfTopics = forwarded<BrokerServices>((request, answered, { services }) =>
  services.forward(request, (body) => {
    if (body !== null) request.exchange.throttle?.(new Reader(body).int32());
    answered(body);
  }),
);

/** Every API of the brokers' listeners. An API that is not here is neither served nor named by ApiVersions. */
export const brokerApis: readonly Api<BrokerServices>[] = [
  {
    key: apiKey.Produce,
    authorise: inHandler(needs('Write', 'Topic'), needs('Write', 'TransactionalId', 'in a transaction')),
    handler: produceHandler,
  },
  {
    key: apiKey.Fetch,
    authorise: inHandler(
      needs('Read', 'Topic', 'from a consumer'),
      needs('ClusterAction', 'Cluster', 'from a follower'),
    ),
    handler: fetchHandler,
  },
  {
    key: apiKey.ShareFetch,
    authorise: inHandler(readGroup, needs('Read', 'Topic')),
    handler: decoded(handleShareFetch),
  },
  {
    key: apiKey.ShareAcknowledge,
    authorise: inHandler(readGroup, needs('Read', 'Topic')),
    handler: decoded(handleShareAcknowledge),
  },
  {
    key: apiKey.ListOffsets,
    authorise: checkedBy(checkListOffsets, describeTopic),
    handler: decoded(withUnreadTimestamps(handleListOffsets)),
  },
  {
    key: apiKey.Metadata,
    authorise: inHandler(
      describeTopic,
      needs('Create', 'Topic', 'if it creates the topic, unless Create on Cluster is allowed'),
    ),
    handler: decoded(handleMetadata),
  },
  {
    key: apiKey.OffsetCommit,
    authorise: checkedBy(checkOffsetCommit, readGroup, needs('Read', 'Topic')),
    // All commits of a group go the same way, so the commits that a client sends one after the other are written in
    // that order.
    handler: decoded(handleOffsetCommit, { overlaps: true }),
  },
  {
    key: apiKey.OffsetFetch,
    authorise: checkedBy(checkOffsetFetch, describeGroup, describeTopic),
    handler: decoded(handleOffsetFetch),
  },
  {
    key: apiKey.FindCoordinator,
    authorise: checkedBy(
      checkFindCoordinator,
      needs('Describe', 'Group', 'for a group'),
      needs('Describe', 'TransactionalId', 'for a transactional id'),
      needs('ClusterAction', 'Cluster', 'for a share partition'),
    ),
    handler: decoded(handleFindCoordinator),
  },
  { key: apiKey.JoinGroup, authorise: checkedBy(checkJoinGroup, readGroup), handler: decoded(handleJoinGroup) },
  { key: apiKey.Heartbeat, authorise: checkedBy(checkMember, readGroup), handler: decoded(handleHeartbeat) },
  { key: apiKey.LeaveGroup, authorise: checkedBy(checkMember, readGroup), handler: decoded(handleLeaveGroup) },
  { key: apiKey.SyncGroup, authorise: checkedBy(checkMember, readGroup), handler: decoded(handleSyncGroup) },
  {
    key: apiKey.DescribeGroups,
    authorise: checkedBy(checkDescribeGroups, describeGroup),
    handler: decoded(handleDescribeGroups),
  },
  {
    key: apiKey.ListGroups,
    authorise: checkedBy(checkListGroups, needs('Describe', 'Group', 'unless Describe on Cluster is allowed')),
    handler: decoded(handleListGroups),
  },
  {
    key: apiKey.ApiVersions,
    authorise: nothing,
    handler: apiVersions(
      (services) => services.cluster(),
      (services) => services.tokens.digests,
    ),
  },
  { key: apiKey.SaslHandshake, authorise: nothing, handler: decoded(withServices(logIns, handleSaslHandshake)) },
  { key: apiKey.SaslAuthenticate, authorise: nothing, handler: decoded(withServices(logIns, handleSaslAuthenticate)) },
  { key: apiKey.CreateTopics, authorise: 'atController', handler: changeOfTopics },
  { key: apiKey.DeleteTopics, authorise: 'atController', handler: changeOfTopics },
  {
    key: apiKey.DeleteRecords,
    authorise: checkedBy(checkDeleteRecords, needs('Delete', 'Topic')),
    handler: decoded(handleDeleteRecords),
  },
  {
    key: apiKey.InitProducerId,
    authorise: checkedBy(
      checkInitProducerId,
      needs('Write', 'TransactionalId', 'with a transactional id'),
      needs('IdempotentWrite', 'Cluster', 'without a transactional id, unless Write on some topic is allowed'),
    ),
    handler: decoded(handleInitProducerId),
  },
  {
    key: apiKey.AddPartitionsToTxn,
    authorise: checkedBy(
      checkAddPartitionsToTxn,
      writeId,
      needs('Write', 'Topic'),
      needs('ClusterAction', 'Cluster', 'from a broker'),
    ),
    handler: decoded(handleAddPartitionsToTxn),
  },
  {
    key: apiKey.AddOffsetsToTxn,
    authorise: checkedBy(checkAddOffsetsToTxn, writeId, readGroup),
    handler: decoded(handleAddOffsetsToTxn),
  },
  { key: apiKey.EndTxn, authorise: checkedBy(checkTransaction, writeId), handler: decoded(handleEndTxn) },
  {
    key: apiKey.WriteTxnMarkers,
    authorise: checkedBy(checkWriteTxnMarkers, needs('ClusterAction', 'Cluster', 'unless Alter on Cluster is allowed')),
    handler: decoded(handleWriteTxnMarkers),
  },
  {
    key: apiKey.TxnOffsetCommit,
    authorise: checkedBy(checkTxnOffsetCommit, writeId, readGroup, needs('Read', 'Topic')),
    handler: decoded(handleTxnOffsetCommit),
  },
  {
    key: apiKey.DescribeTransactions,
    authorise: checkedBy(checkDescribeTransactions, describeId, describeTopic),
    handler: decoded(handleDescribeTransactions),
  },
  {
    key: apiKey.ListTransactions,
    authorise: checkedBy(checkListTransactions, describeId),
    handler: decoded(listTransactions()),
  },
  {
    key: apiKey.OffsetForLeaderEpoch,
    authorise: checkedBy(
      checkOffsetForLeaderEpoch,
      needs('Describe', 'Topic', 'unless ClusterAction on Cluster is allowed'),
    ),
    handler: decoded(handleOffsetForLeaderEpoch),
  },
  {
    key: apiKey.DescribeAcls,
    authorise: mayDescribeAcls,
    handler: decoded(handleDescribeAcls('broker')),
  },
  { key: apiKey.CreateAcls, authorise: 'atController', handler: toController },
  { key: apiKey.DeleteAcls, authorise: 'atController', handler: toController },
  {
    key: apiKey.DescribeConfigs,
    authorise: mayDescribeConfigs,
    handler: decoded(withServices(configSources, handleDescribeConfigs)),
  },
  { key: apiKey.AlterConfigs, authorise: 'atController', handler: handleAlterConfigs },
  {
    key: apiKey.AlterReplicaLogDirs,
    authorise: checkedBy(checkAlterReplicaLogDirs, needs('Alter', 'Cluster')),
    handler: decoded(withDirectories(handleAlterReplicaLogDirs)),
  },
  {
    key: apiKey.DescribeLogDirs,
    authorise: describeCluster,
    handler: decoded(withDirectories(handleDescribeLogDirs)),
  },
  {
    key: apiKey.CreateDelegationToken,
    authorise: 'atController',
    handler: tokenChange(refusedCreation),
  },
  { key: apiKey.RenewDelegationToken, authorise: 'atController', handler: tokenChange(refusedChange) },
  { key: apiKey.ExpireDelegationToken, authorise: 'atController', handler: tokenChange(refusedChange) },
  {
    key: apiKey.DescribeDelegationToken,
    authorise: mayDescribeTokens,
    handler: decoded(withServices(({ tokens }) => tokens, handleDescribeDelegationToken)),
  },
  { key: apiKey.CreatePartitions, authorise: 'atController', handler: changeOfTopics },
  {
    key: apiKey.DeleteGroups,
    authorise: checkedBy(checkDeleteGroups, needs('Delete', 'Group')),
    handler: decoded(handleDeleteGroups),
  },
  { key: apiKey.ElectLeaders, authorise: 'atController', handler: toController },
  { key: apiKey.IncrementalAlterConfigs, authorise: 'atController', handler: handleAlterConfigs },
  { key: apiKey.AlterPartitionReassignments, authorise: 'atController', handler: toController },
  { key: apiKey.ListPartitionReassignments, authorise: 'atController', handler: toController },
  {
    key: apiKey.OffsetDelete,
    authorise: checkedBy(checkOffsetDelete, needs('Delete', 'Group'), needs('Read', 'Topic')),
    handler: decoded(handleOffsetDelete),
  },
  {
    key: apiKey.DescribeUserScramCredentials,
    authorise: mayDescribeScramCredentials,
    handler: decoded(withServices(({ tokens }) => tokens.credentials, handleDescribeUserScramCredentials)),
  },
  { key: apiKey.AlterUserScramCredentials, authorise: 'atController', handler: toController },
  {
    key: apiKey.DescribeClientQuotas,
    authorise: checkedBy(checkDescribeClientQuotas, needs('DescribeConfigs', 'Cluster')),
    handler: decoded(handleDescribeClientQuotas),
  },
  { key: apiKey.AlterClientQuotas, authorise: 'atController', handler: toController },
  { key: apiKey.DescribeQuorum, authorise: 'atController', handler: toController },
  { key: apiKey.UpdateFeatures, authorise: 'atController', handler: toController },
  {
    key: apiKey.ConsumerGroupHeartbeat,
    authorise: checkedBy(checkConsumerGroupHeartbeat, readGroup, describeTopic),
    handler: decoded(handleConsumerGroupHeartbeat),
  },
  {
    key: apiKey.ConsumerGroupDescribe,
    authorise: checkedBy(checkConsumerGroupDescribe, describeGroup, describeTopic),
    handler: decoded(handleConsumerGroupDescribe),
  },
  {
    key: apiKey.StreamsGroupHeartbeat,
    authorise: checkedBy(checkStreamsGroupHeartbeat, readGroup, describeTopic, createInternalTopic),
    handler: decoded(handleStreamsGroupHeartbeat),
  },
  {
    key: apiKey.StreamsGroupDescribe,
    authorise: checkedBy(checkStreamsGroupDescribe, describeGroup, describeTopic),
    handler: decoded(handleStreamsGroupDescribe),
  },
  {
    key: apiKey.StreamsGroupTopologyDescriptionUpdate,
    authorise: checkedBy(checkMember, readGroup),
    handler: decoded(handleStreamsGroupTopologyDescriptionUpdate),
  },
  { key: apiKey.DescribeCluster, authorise: nothing, handler: decoded(handleDescribeCluster) },
  {
    key: apiKey.DescribeProducers,
    authorise: checkedBy(checkDescribeProducers, needs('Read', 'Topic')),
    handler: decoded(handleDescribeProducers),
  },
  { key: apiKey.UnregisterBroker, authorise: 'atController', handler: toController },
  { key: apiKey.UnregisterController, authorise: 'atController', handler: toController },
  {
    key: apiKey.ListConfigResources,
    authorise: onCluster('DescribeConfigs'),
    handler: decoded(handleListConfigResources),
  },
  {
    key: apiKey.DescribeTopicPartitions,
    authorise: inHandler(describeTopic),
    handler: decoded(handleDescribeTopicPartitions),
  },
  { key: apiKey.AddRaftVoter, authorise: 'atController', handler: toController },
  { key: apiKey.RemoveRaftVoter, authorise: 'atController', handler: toController },
  ...shareGroupApis,
];

/** Served and named only with `millrace.metrics.clients.enable`, as Apache Kafka names them only with a plug-in. */
export const telemetryApis: readonly Api<BrokerServices>[] = [
  { key: apiKey.GetTelemetrySubscriptions, authorise: nothing, handler: decoded(handleGetTelemetrySubscriptions) },
  { key: apiKey.PushTelemetry, authorise: nothing, handler: decoded(handlePushTelemetry) },
];

/** The handlers of a shard. */
export function brokerHandlers(services: BrokerServices): ApiHandler[] {
  return handlersOf(
    services.watch?.telemetry === undefined ? brokerApis : [...brokerApis, ...telemetryApis],
    namedRow,
    services,
    {
      fail: (context, error) => services.fail(context, error),
      responds: ({ api, exchange }, part) => services.metrics.countErrorsIn(exchange.privateApiKey ?? api.key, part),
      longAnswers: services.longAnswers,
      throttle: (context) => throttle(services.quotas, context, null, 0),
    },
    { topicName: topicNameIn(services.topics) },
    privateApis,
  );
}

function topicNameIn(topics: TopicDirectory): (id: TopicId) => string | undefined {
  return (id) => {
    const row = topics.findByIdUuid(id);
    return row < 0 ? undefined : topics.nameOf(row);
  };
}

function namedRow(key: number): ApiRow {
  const found = apiRow(key);
  if (found === undefined) throw new Error(`there is no api with key ${key}`);
  return found;
}
