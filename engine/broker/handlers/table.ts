import type { TopicId } from '../../base/brands.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';
import { type ApiRow, apiRow } from '../../protocol/api-table.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { Reader } from '../../protocol/reader.ts';
import { checkedBy, inHandler, needs, nothing } from '../../security/checks/authorization.ts';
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
import { logged } from '../admin-changes.ts';
import { type Api, type ApiHandler, decoded, forwarded, handlersOf, withServices } from '../api.ts';
import { maxElementsOf } from '../max-elements.ts';
import { privateApis } from '../private-apis/table.ts';
import type { AuthenticationServices } from '../sasl-authentication.ts';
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
import {
  changeNotAllowed,
  creationNotAllowed,
  handleDescribeDelegationToken,
  tokenChange,
} from './delegation-tokens.ts';
import { shareGroupApis } from './share-group-rows.ts';
import { withUnreadTimestamps } from './unread-timestamps.ts';
import { withDirectories } from './with-directories.ts';

const readGroup = needs('Read', 'Group');
const createInternalTopic = { ...needs('Create', 'Topic', 'if it creates the topic'), isInHandler: true } as const;
const describeGroup = needs('Describe', 'Group');
const describeTopic = needs('Describe', 'Topic');
const writeId = needs('Write', 'TransactionalId');
const describeId = needs('Describe', 'TransactionalId');

const toController = forwarded<BrokerServices>((request, onResponse, { services }) =>
  services.forward(request, onResponse),
);

const logins = (services: BrokerServices): AuthenticationServices => services.logins;
/** The controller's response begins with the throttle time. */
const changeOfTopics = forwarded<BrokerServices>((request, onResponse, { services }) =>
  services.forward(request, (body) => {
    if (body !== null) request.exchange.throttle?.(new Reader(body).int32());
    onResponse(body);
  }),
);

/** Every API of the broker listeners. An API that is not listed here is neither served nor advertised. */
export const brokerApis: readonly Api<BrokerServices>[] = [
  {
    key: apiKey.Produce,
    authorize: inHandler(needs('Write', 'Topic'), needs('Write', 'TransactionalId', 'in a transaction')),
    handler: produceHandler,
  },
  {
    key: apiKey.Fetch,
    authorize: inHandler(
      needs('Read', 'Topic', 'from a consumer'),
      needs('ClusterAction', 'Cluster', 'from a follower'),
    ),
    handler: fetchHandler,
  },
  {
    key: apiKey.ShareFetch,
    authorize: inHandler(readGroup, needs('Read', 'Topic')),
    handler: decoded(handleShareFetch),
  },
  {
    key: apiKey.ShareAcknowledge,
    authorize: inHandler(readGroup, needs('Read', 'Topic')),
    handler: decoded(handleShareAcknowledge),
  },
  {
    key: apiKey.ListOffsets,
    authorize: checkedBy(checkListOffsets, {
      ...describeTopic,
      when: 'unless ClusterAction on Cluster is allowed, and a replica asks',
    }),
    handler: decoded(withUnreadTimestamps(handleListOffsets)),
  },
  {
    key: apiKey.Metadata,
    authorize: inHandler(
      describeTopic,
      needs('Create', 'Topic', 'if it creates the topic, unless Create on Cluster is allowed'),
    ),
    handler: decoded(handleMetadata),
  },
  {
    key: apiKey.OffsetCommit,
    authorize: checkedBy(checkOffsetCommit, readGroup, needs('Read', 'Topic')),
    // All commits of a group take the same path, so a client's pipelined commits are written in order.
    handler: decoded(handleOffsetCommit, { overlaps: true }),
  },
  {
    key: apiKey.OffsetFetch,
    authorize: checkedBy(checkOffsetFetch, describeGroup, describeTopic),
    handler: decoded(handleOffsetFetch),
  },
  {
    key: apiKey.FindCoordinator,
    authorize: checkedBy(
      checkFindCoordinator,
      needs('Describe', 'Group', 'for a group'),
      needs('Describe', 'TransactionalId', 'for a transactional id'),
      needs('ClusterAction', 'Cluster', 'for a share partition'),
    ),
    handler: decoded(handleFindCoordinator),
  },
  { key: apiKey.JoinGroup, authorize: checkedBy(checkJoinGroup, readGroup), handler: decoded(handleJoinGroup) },
  { key: apiKey.Heartbeat, authorize: checkedBy(checkMember, readGroup), handler: decoded(handleHeartbeat) },
  { key: apiKey.LeaveGroup, authorize: checkedBy(checkMember, readGroup), handler: decoded(handleLeaveGroup) },
  { key: apiKey.SyncGroup, authorize: checkedBy(checkMember, readGroup), handler: decoded(handleSyncGroup) },
  {
    key: apiKey.DescribeGroups,
    authorize: checkedBy(checkDescribeGroups, describeGroup),
    handler: decoded(handleDescribeGroups),
  },
  {
    key: apiKey.ListGroups,
    authorize: checkedBy(checkListGroups, needs('Describe', 'Group', 'unless Describe on Cluster is allowed')),
    handler: decoded(handleListGroups),
  },
  {
    key: apiKey.ApiVersions,
    authorize: nothing,
    handler: apiVersions(
      (services) => services.cluster(),
      (services) => services.tokens.digests,
    ),
  },
  { key: apiKey.SaslHandshake, authorize: nothing, handler: decoded(withServices(logins, handleSaslHandshake)) },
  { key: apiKey.SaslAuthenticate, authorize: nothing, handler: decoded(withServices(logins, handleSaslAuthenticate)) },
  { key: apiKey.CreateTopics, authorize: 'atController', handler: changeOfTopics },
  { key: apiKey.DeleteTopics, authorize: 'atController', handler: changeOfTopics },
  {
    key: apiKey.DeleteRecords,
    authorize: checkedBy(checkDeleteRecords, needs('Delete', 'Topic')),
    handler: decoded(logged('DeleteRecords', handleDeleteRecords)),
  },
  {
    key: apiKey.InitProducerId,
    authorize: checkedBy(
      checkInitProducerId,
      needs('Write', 'TransactionalId', 'with a transactional id'),
      needs('IdempotentWrite', 'Cluster', 'without a transactional id, unless Write on some topic is allowed'),
    ),
    handler: decoded(handleInitProducerId),
  },
  {
    key: apiKey.AddPartitionsToTxn,
    authorize: checkedBy(
      checkAddPartitionsToTxn,
      writeId,
      needs('Write', 'Topic'),
      needs('ClusterAction', 'Cluster', 'from a broker'),
    ),
    handler: decoded(handleAddPartitionsToTxn),
  },
  {
    key: apiKey.AddOffsetsToTxn,
    authorize: checkedBy(checkAddOffsetsToTxn, writeId, readGroup),
    handler: decoded(handleAddOffsetsToTxn),
  },
  { key: apiKey.EndTxn, authorize: checkedBy(checkTransaction, writeId), handler: decoded(handleEndTxn) },
  {
    key: apiKey.WriteTxnMarkers,
    authorize: checkedBy(checkWriteTxnMarkers, needs('ClusterAction', 'Cluster', 'unless Alter on Cluster is allowed')),
    handler: decoded(handleWriteTxnMarkers),
  },
  {
    key: apiKey.TxnOffsetCommit,
    authorize: checkedBy(checkTxnOffsetCommit, writeId, readGroup, needs('Read', 'Topic')),
    handler: decoded(handleTxnOffsetCommit),
  },
  {
    key: apiKey.DescribeTransactions,
    authorize: checkedBy(checkDescribeTransactions, describeId, describeTopic),
    handler: decoded(handleDescribeTransactions),
  },
  {
    key: apiKey.ListTransactions,
    authorize: checkedBy(checkListTransactions, describeId),
    handler: decoded(listTransactions()),
  },
  {
    key: apiKey.OffsetForLeaderEpoch,
    authorize: checkedBy(
      checkOffsetForLeaderEpoch,
      needs('Describe', 'Topic', 'unless ClusterAction on Cluster is allowed'),
    ),
    handler: decoded(handleOffsetForLeaderEpoch),
  },
  {
    key: apiKey.DescribeAcls,
    authorize: mayDescribeAcls,
    handler: decoded(handleDescribeAcls('broker')),
  },
  { key: apiKey.CreateAcls, authorize: 'atController', handler: toController },
  { key: apiKey.DeleteAcls, authorize: 'atController', handler: toController },
  {
    key: apiKey.DescribeConfigs,
    authorize: mayDescribeConfigs,
    handler: decoded(withServices(configSources, handleDescribeConfigs)),
  },
  { key: apiKey.AlterConfigs, authorize: 'atController', handler: handleAlterConfigs },
  {
    key: apiKey.AlterReplicaLogDirs,
    authorize: checkedBy(checkAlterReplicaLogDirs, needs('Alter', 'Cluster')),
    handler: decoded(logged('AlterReplicaLogDirs', withDirectories(handleAlterReplicaLogDirs))),
  },
  {
    key: apiKey.DescribeLogDirs,
    authorize: describeCluster,
    handler: decoded(withDirectories(handleDescribeLogDirs)),
  },
  {
    key: apiKey.CreateDelegationToken,
    authorize: 'atController',
    handler: tokenChange(creationNotAllowed),
  },
  { key: apiKey.RenewDelegationToken, authorize: 'atController', handler: tokenChange(changeNotAllowed) },
  { key: apiKey.ExpireDelegationToken, authorize: 'atController', handler: tokenChange(changeNotAllowed) },
  {
    key: apiKey.DescribeDelegationToken,
    authorize: mayDescribeTokens,
    handler: decoded(withServices(({ tokens }) => tokens, handleDescribeDelegationToken)),
  },
  { key: apiKey.CreatePartitions, authorize: 'atController', handler: changeOfTopics },
  {
    key: apiKey.DeleteGroups,
    authorize: checkedBy(checkDeleteGroups, needs('Delete', 'Group')),
    handler: decoded(logged('DeleteGroups', handleDeleteGroups)),
  },
  { key: apiKey.ElectLeaders, authorize: 'atController', handler: toController },
  { key: apiKey.IncrementalAlterConfigs, authorize: 'atController', handler: handleAlterConfigs },
  { key: apiKey.AlterPartitionReassignments, authorize: 'atController', handler: toController },
  { key: apiKey.ListPartitionReassignments, authorize: 'atController', handler: toController },
  {
    key: apiKey.OffsetDelete,
    authorize: checkedBy(checkOffsetDelete, needs('Delete', 'Group'), needs('Read', 'Topic')),
    handler: decoded(logged('OffsetDelete', handleOffsetDelete)),
  },
  {
    key: apiKey.DescribeUserScramCredentials,
    authorize: mayDescribeScramCredentials,
    handler: decoded(withServices(({ tokens }) => tokens.credentials, handleDescribeUserScramCredentials)),
  },
  { key: apiKey.AlterUserScramCredentials, authorize: 'atController', handler: toController },
  {
    key: apiKey.DescribeClientQuotas,
    authorize: checkedBy(checkDescribeClientQuotas, needs('DescribeConfigs', 'Cluster')),
    handler: decoded(handleDescribeClientQuotas),
  },
  { key: apiKey.AlterClientQuotas, authorize: 'atController', handler: toController },
  { key: apiKey.DescribeQuorum, authorize: 'atController', handler: toController },
  { key: apiKey.UpdateFeatures, authorize: 'atController', handler: toController },
  {
    key: apiKey.ConsumerGroupHeartbeat,
    authorize: checkedBy(checkConsumerGroupHeartbeat, readGroup, describeTopic),
    handler: decoded(handleConsumerGroupHeartbeat),
  },
  {
    key: apiKey.ConsumerGroupDescribe,
    authorize: checkedBy(checkConsumerGroupDescribe, describeGroup, describeTopic),
    handler: decoded(handleConsumerGroupDescribe),
  },
  {
    key: apiKey.StreamsGroupHeartbeat,
    authorize: checkedBy(checkStreamsGroupHeartbeat, readGroup, describeTopic, createInternalTopic),
    handler: decoded(handleStreamsGroupHeartbeat),
  },
  {
    key: apiKey.StreamsGroupDescribe,
    authorize: checkedBy(checkStreamsGroupDescribe, describeGroup, describeTopic),
    handler: decoded(handleStreamsGroupDescribe),
  },
  {
    key: apiKey.StreamsGroupTopologyDescriptionUpdate,
    authorize: checkedBy(checkMember, readGroup),
    handler: decoded(handleStreamsGroupTopologyDescriptionUpdate),
  },
  { key: apiKey.DescribeCluster, authorize: nothing, handler: decoded(handleDescribeCluster) },
  {
    key: apiKey.DescribeProducers,
    authorize: checkedBy(checkDescribeProducers, needs('Read', 'Topic')),
    handler: decoded(handleDescribeProducers),
  },
  { key: apiKey.UnregisterBroker, authorize: 'atController', handler: toController },
  { key: apiKey.UnregisterController, authorize: 'atController', handler: toController },
  {
    key: apiKey.ListConfigResources,
    authorize: onCluster('DescribeConfigs'),
    handler: decoded(handleListConfigResources),
  },
  {
    key: apiKey.DescribeTopicPartitions,
    authorize: inHandler(describeTopic),
    handler: decoded(handleDescribeTopicPartitions),
  },
  { key: apiKey.AddRaftVoter, authorize: 'atController', handler: toController },
  { key: apiKey.RemoveRaftVoter, authorize: 'atController', handler: toController },
  ...shareGroupApis,
];

/** Served and advertised only with `millrace.metrics.clients.enable`, as Apache Kafka does only with a plugin. */
export const telemetryApis: readonly Api<BrokerServices>[] = [
  { key: apiKey.GetTelemetrySubscriptions, authorize: nothing, handler: decoded(handleGetTelemetrySubscriptions) },
  { key: apiKey.PushTelemetry, authorize: nothing, handler: decoded(handlePushTelemetry) },
];

/** The handlers of a shard. */
export function brokerHandlers(services: BrokerServices): ApiHandler[] {
  return handlersOf(
    services.monitoring?.telemetry === undefined ? brokerApis : [...brokerApis, ...telemetryApis],
    requireApiRow,
    services,
    {
      fail: (context, error) => services.fail(context, error),
      responds: ({ api, exchange }, part) => services.metrics.countErrorsIn(exchange.privateMetricKey ?? api.key, part),
      longResponses: services.longResponses,
      throttle: (context) => throttle(services.quotas, context, null, 0),
    },
    {
      topicName: topicNameIn(services.topics),
      maxElements: (request) => maxElementsOf(request, services.partitions.rowCount),
    },
    privateApis,
  );
}

function topicNameIn(topics: TopicDirectory): (id: TopicId) => string | undefined {
  return (id) => {
    const row = topics.findByIdUuid(id);
    return row < 0 ? undefined : topics.nameOf(row);
  };
}

function requireApiRow(key: number): ApiRow {
  const found = apiRow(key);
  if (found === undefined) throw new Error(`there is no api with key ${key}`);
  return found;
}
