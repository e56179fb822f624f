import type { PastRebalance } from './group-calls.ts';
import { JsonField } from './own-fields.ts';

/**
 * The last rebalances of a group, in a tagged field of DescribeGroups that only Millrace knows. The request asks with
 * an empty field, and the described group has the answer. Other brokers and clients ignore it.
 */
export const historyField = new JsonField<readonly PastRebalance[]>(0x4d52);
