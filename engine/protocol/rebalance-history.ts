import * as shape from '../base/json-shapes.ts';
import type { NamedMembers, PastRebalance } from './group-calls.ts';

/** The recent rebalances of a group, oldest first, in an extension of DescribeGroups. */
export type RebalanceHistory = readonly PastRebalance[];

const membersShape = shape.fields<NamedMembers>({ count: shape.whole(0), names: shape.listOf(shape.text) });

export const rebalanceHistoryShape: shape.Shape<RebalanceHistory> = shape.listOf(
  shape.fields<PastRebalance>({
    atMs: shape.number,
    protocol: shape.oneOf('classic', 'consumer', 'share', 'streams'),
    epochOrGeneration: shape.number,
    reason: shape.text,
    joined: membersShape,
    left: membersShape,
    timedOut: membersShape,
  }),
);
