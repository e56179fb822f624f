import { errorCode, errorMessage } from '../protocol/errors.ts';
import type { BrokerServices } from './services.ts';

/** Whether the consumer protocol is switched on, for the cluster and on this broker. */
export function servesConsumerProtocol(services: BrokerServices): boolean {
  const level = services.cluster().features.find(({ name }) => name === 'group.version')?.level ?? 0;
  return level > 0 && services.config().values.list('group.coordinator.rebalance.protocols').includes('consumer');
}

/** Whether share groups are switched on for the cluster. */
export function servesShareGroups(services: Pick<BrokerServices, 'cluster'>): boolean {
  return services.cluster().features.some(({ name, level }) => name === 'share.version' && level > 0);
}

/** The id is part of the key of every share partition, so a small request costs its length for each partition. */
const longestShareGroupId = 500;

export function shareGroupIdFault(groupId: string): string | null {
  if (groupId.length <= longestShareGroupId) return null;
  return `The id of a share group may have ${longestShareGroupId} characters at most.`;
}

/** The error code for a request about the offsets of a share group that cannot exist; otherwise 0. */
export function shareGroupRefusal(services: BrokerServices, groupId: string): number {
  if (!servesShareGroups(services)) return errorCode.UNSUPPORTED_VERSION;
  return groupId === '' || shareGroupIdFault(groupId) !== null ? errorCode.INVALID_GROUP_ID : 0;
}

/** Whether streams groups are switched on, for the cluster and on this broker. */
export function servesStreamsGroups(services: BrokerServices): boolean {
  const level = services.cluster().features.find(({ name }) => name === 'streams.version')?.level ?? 0;
  return level > 0 && services.config().values.list('group.coordinator.rebalance.protocols').includes('streams');
}

/** The answer of AlterShareGroupOffsets or DeleteShareGroupOffsets to a request that fails as a whole. */
export function shareOffsetsFailure(code: number): { readonly errorCode: number; readonly errorMessage: string } {
  const isOff = code === errorCode.UNSUPPORTED_VERSION;
  return { errorCode: code, errorMessage: isOff ? 'The version of API is not supported.' : errorMessage(code) };
}
