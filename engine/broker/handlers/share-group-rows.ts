import { apiKey } from '../../protocol/generated/api-rows.js';
import { checkedBy, needs } from '../../security/checks/authorization.ts';
import { checkConsumerGroupDescribe, checkConsumerGroupHeartbeat } from '../../security/checks/consumer-groups.ts';
import {
  checkAlterShareOffsets,
  checkDeleteShareOffsets,
  checkDescribeShareOffsets,
  checkShareState,
} from '../../security/checks/share-groups.ts';
import { logged } from '../admin-changes.ts';
import { type Api, decoded } from '../api.ts';
import type { BrokerServices } from '../services.ts';
import { handleShareGroupHeartbeat } from './76-share-group-heartbeat.ts';
import { handleShareGroupDescribe } from './77-share-group-describe.ts';
import {
  handleDeleteState,
  handleInitializeState,
  handleReadState,
  handleReadStateSummary,
  handleWriteState,
} from './83-87-share-group-state.ts';
import { handleDescribeShareGroupOffsets } from './90-describe-share-group-offsets.ts';
import { handleAlterShareGroupOffsets } from './91-alter-share-group-offsets.ts';
import { handleDeleteShareGroupOffsets } from './92-delete-share-group-offsets.ts';

const brokersOnly = checkedBy(checkShareState, needs('ClusterAction', 'Cluster'));
const describePermissions = [needs('Describe', 'Group'), needs('Describe', 'Topic')];

/** The share group and share coordinator APIs, which table.ts includes. */
export const shareGroupApis: readonly Api<BrokerServices>[] = [
  {
    key: apiKey.ShareGroupHeartbeat,
    authorize: checkedBy(checkConsumerGroupHeartbeat, needs('Read', 'Group'), needs('Describe', 'Topic')),
    handler: decoded(handleShareGroupHeartbeat),
  },
  {
    key: apiKey.ShareGroupDescribe,
    authorize: checkedBy(checkConsumerGroupDescribe, ...describePermissions),
    handler: decoded(handleShareGroupDescribe),
  },
  { key: apiKey.InitializeShareGroupState, authorize: brokersOnly, handler: decoded(handleInitializeState) },
  { key: apiKey.ReadShareGroupState, authorize: brokersOnly, handler: decoded(handleReadState) },
  // The writes of different groups share a connection, and need not wait for each other's commits.
  { key: apiKey.WriteShareGroupState, authorize: brokersOnly, handler: decoded(handleWriteState, { overlaps: true }) },
  { key: apiKey.DeleteShareGroupState, authorize: brokersOnly, handler: decoded(handleDeleteState) },
  { key: apiKey.ReadShareGroupStateSummary, authorize: brokersOnly, handler: decoded(handleReadStateSummary) },
  {
    key: apiKey.DescribeShareGroupOffsets,
    authorize: checkedBy(checkDescribeShareOffsets, ...describePermissions),
    handler: decoded(handleDescribeShareGroupOffsets),
  },
  {
    key: apiKey.AlterShareGroupOffsets,
    authorize: checkedBy(checkAlterShareOffsets, needs('Read', 'Group'), needs('Read', 'Topic')),
    handler: decoded(logged('AlterShareGroupOffsets', handleAlterShareGroupOffsets)),
  },
  {
    key: apiKey.DeleteShareGroupOffsets,
    authorize: checkedBy(checkDeleteShareOffsets, needs('Delete', 'Group'), needs('Read', 'Topic')),
    handler: decoded(logged('DeleteShareGroupOffsets', handleDeleteShareGroupOffsets)),
  },
];
