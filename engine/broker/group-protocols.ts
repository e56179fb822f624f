import { errorCode } from '../protocol/errors.ts';
import type { BrokerServices } from './services.ts';

/** Whether the consumer protocol is enabled, both for the cluster and on this broker. */
export function servesConsumerProtocol(services: BrokerServices): boolean {
  return servesProtocol(services, 'group.version', 'consumer');
}

/** Whether share groups are enabled for the cluster. */
export function servesShareGroups(services: Pick<BrokerServices, 'cluster'>): boolean {
  return services.cluster().features.some(({ name, level }) => name === 'share.version' && level > 0);
}

/** Every share partition's key includes the group ID, so even a small request copies the ID once per partition. */
const maxShareGroupIdLength = 500;

export function shareGroupIdError(groupId: string): string | null {
  if (groupId.length <= maxShareGroupIdLength) return null;
  return `A share group id can have at most ${maxShareGroupIdLength} characters.`;
}

/** The error code for a request about the offsets of a share group that cannot exist; otherwise 0. */
export function shareGroupError(services: BrokerServices, groupId: string): number {
  if (!servesShareGroups(services)) return errorCode.UNSUPPORTED_VERSION;
  return groupId === '' || shareGroupIdError(groupId) !== null ? errorCode.INVALID_GROUP_ID : 0;
}

/** Whether streams groups are enabled, both for the cluster and on this broker. */
export function servesStreamsGroups(services: BrokerServices): boolean {
  return servesProtocol(services, 'streams.version', 'streams');
}

function servesProtocol(services: BrokerServices, feature: string, protocol: string): boolean {
  const level = services.cluster().features.find(({ name }) => name === feature)?.level ?? 0;
  return level > 0 && services.config().values.list('group.coordinator.rebalance.protocols').includes(protocol);
}
