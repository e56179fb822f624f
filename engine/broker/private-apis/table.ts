/**
 * Millrace's private APIs. Each is carried in an extension of a Kafka request, its carrier. Only this table decides
 * which requests belong to a private API, and so get its permissions, its handler and its name in metrics. Those that
 * change data have their carrier's messages, but are served only under their own keys (`privateApiKey`).
 */
import { apiKey } from '../../protocol/generated/api-rows.js';
import { checkedBy, inHandler, needs } from '../../security/checks/authorization.ts';
import { alterCluster, describeCluster } from '../../security/checks/cluster.ts';
import {
  checkAlterMirroredLogs,
  checkFetchStray,
  checkFetchWakeList,
  checkHoldCommits,
  checkRestoreBatches,
} from '../../security/checks/private-apis.ts';
import { logged } from '../admin-changes.ts';
import type { PrivateApi } from '../api.ts';
import type { MessagesOf } from '../handler.ts';
import type { BrokerServices } from '../services.ts';
import { handleDescribeLoad } from './describe-load.ts';
import { handleDescribeShareProgress } from './describe-share-progress.ts';
import { handleDescribeTierStatus } from './describe-tier-status.ts';
import { handleFetchWakeList } from './fetch-wake-list.ts';
import { handleHoldCommits } from './hold-commits.ts';
import { handleAlterMirroredLogs, handleDescribeMirrors, handlePreparePromotion } from './mirrors.ts';
import { handleRestoreBatches } from './restore-batches.ts';
import { handleDescribeStrayLogs, handleFetchStray, handleScrub } from './scrub.ts';

type Row<Carrier extends keyof typeof apiKey> = PrivateApi<
  BrokerServices,
  MessagesOf<Carrier>['request'],
  MessagesOf<Carrier>['response']
>;

/** The name of the carrier determines the types of the row. */
function carriedBy<Carrier extends keyof typeof apiKey>(
  carrier: Carrier,
  row: Omit<Row<Carrier>, 'carrierKey'>,
): PrivateApi<BrokerServices> {
  return { ...row, carrierKey: apiKey[carrier] } as unknown as PrivateApi<BrokerServices>;
}

/** The first matching row handles a request. */
export const privateApis: readonly PrivateApi<BrokerServices>[] = [
  carriedBy('WriteTxnMarkers', {
    name: 'RestoreBatches',
    about: 'Appends batches from a backup to a partition.',
    matches: ({ markers, restoreBatches }) => markers.length === 0 && restoreBatches !== undefined,
    authorize: checkedBy(checkRestoreBatches, needs('ClusterAction', 'Cluster', 'unless Alter on Cluster is allowed')),
    handle: handleRestoreBatches,
  }),
  carriedBy('OffsetForLeaderEpoch', {
    name: 'FetchStray',
    about: "Reads a partition's stray directories, for the repair of another replica.",
    matches: ({ fetchStray }) => fetchStray !== undefined,
    authorize: checkedBy(checkFetchStray, needs('ClusterAction', 'Cluster')),
    handle: handleFetchStray,
  }),
  carriedBy('OffsetForLeaderEpoch', {
    name: 'FetchWakeList',
    about: "A follower's long poll for the sleeping partitions that it must fetch again.",
    // The first request is a probe without the extension. Only from version 4 can the response have one.
    matches: ({ topics, replicaId }, version) => topics.length === 0 && replicaId >= 0 && version >= 4,
    authorize: checkedBy(checkFetchWakeList, needs('ClusterAction', 'Cluster')),
    handle: handleFetchWakeList,
  }),
  carriedBy('ListTransactions', {
    name: 'HoldCommits',
    about: 'Delays the commits of transactions while a backup takes its consistent point.',
    matches: ({ holdCommitsMs }) => holdCommitsMs !== undefined,
    authorize: checkedBy(
      checkHoldCommits,
      needs('ClusterAction', 'Cluster'),
      needs('Describe', 'TransactionalId', 'to see a transaction in the response'),
    ),
    handle: handleHoldCommits,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'DescribeTierStatus',
    about: "Describes the state of the broker's tiered storage.",
    matches: ({ describeTierStatus }) => describeTierStatus === true,
    authorize: describeCluster,
    handle: handleDescribeTierStatus,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'DescribeLoad',
    about: "Describes the broker's traffic by shard, partition and client, and the lag of its groups.",
    matches: ({ describeLoad }) => describeLoad !== undefined,
    authorize: describeCluster,
    handle: handleDescribeLoad,
  }),
  carriedBy('ShareAcknowledge', {
    name: 'DescribeShareProgress',
    about: 'Describes the locks and delivery counts of share partitions.',
    matches: ({ describeProgress }) => describeProgress === true,
    authorize: inHandler(needs('Describe', 'Group'), needs('Describe', 'Topic')),
    handle: handleDescribeShareProgress,
  }),
  carriedBy('WriteTxnMarkers', {
    name: 'AlterMirroredLogs',
    about: 'Describes, appends to, truncates or stops the logs of mirrored partitions.',
    matches: ({ markers, alterMirroredLogs }) => markers.length === 0 && alterMirroredLogs !== undefined,
    authorize: checkedBy(
      checkAlterMirroredLogs,
      needs('ClusterAction', 'Cluster', 'unless Alter on Cluster is allowed'),
    ),
    handle: handleAlterMirroredLogs,
    holdsRequest: true,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'DescribeMirrors',
    about: 'Describes the mirrors of the cluster, and their progress on the broker.',
    matches: ({ describeMirrors }) => describeMirrors === true,
    authorize: describeCluster,
    handle: handleDescribeMirrors,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'PrepareMirrorPromotion',
    about: "Verifies that a mirror's source is idle, and copies the last offsets.",
    matches: ({ preparePromotion }) => preparePromotion !== undefined,
    authorize: alterCluster,
    handle: handlePreparePromotion,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'AlterScrub',
    about: "Starts a scrub of the broker's logs, discards corrupt records that no replica has, or removes stray logs.",
    matches: ({ alterScrub }) => alterScrub !== undefined,
    authorize: alterCluster,
    handle: logged('DescribeLogDirs', handleScrub),
  }),
  carriedBy('DescribeLogDirs', {
    name: 'DescribeScrub',
    about: "Describes the progress of the broker's scrubber, and the corruption that it has found.",
    matches: ({ describeScrub, alterScrub }) => describeScrub === true && alterScrub === undefined,
    authorize: describeCluster,
    handle: handleScrub,
  }),
  carriedBy('DescribeLogDirs', {
    name: 'DescribeStrayLogs',
    about: "Lists the broker's stray logs.",
    matches: ({ describeStrayLogs }) => describeStrayLogs !== undefined,
    authorize: describeCluster,
    handle: handleDescribeStrayLogs,
  }),
];
