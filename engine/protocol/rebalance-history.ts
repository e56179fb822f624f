import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';
import type { NamedMembers, PastRebalance } from './group-calls.ts';

/** The recent rebalances of a group, oldest first, in an extension of DescribeGroups. */
export type RebalanceHistory = readonly PastRebalance[];

const membersShape = shape.fields<NamedMembers>({ count: shape.whole(0), names: v.array(v.string()) });

export const rebalanceHistoryShape: shape.Shape<RebalanceHistory> = v.array(
  shape.fields<PastRebalance>({
    atMs: shape.finite,
    protocol: shape.oneOf('classic', 'consumer', 'share', 'streams'),
    epochOrGeneration: shape.finite,
    reason: v.string(),
    joined: membersShape,
    left: membersShape,
    timedOut: membersShape,
  }),
);
