import type { BrokerState } from '../metadata/image/states.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import { handleBrokerRemoved, handleBrokerUnavailable, handleBrokerUnfenced } from './leadership.ts';
import type { PartitionChanger } from './partition-changer.ts';
import { isActive } from './placement.ts';

/** Values of the fields `fenced` and `inControlledShutdown`; 0 leaves a field unchanged. */
const setFlag = 1;
const clearFlag = -1;

interface RegistrationChange {
  readonly fenced?: number;
  readonly inControlledShutdown?: number;
  readonly logDirs?: readonly string[];
  readonly cordonedLogDirs?: readonly string[] | null;
  readonly mayStop?: true;
}

export function registrationChange(broker: BrokerState, change: RegistrationChange, version: number): MetadataRecord {
  const message = {
    brokerId: broker.id,
    brokerEpoch: BigInt(broker.epoch),
    fenced: change.fenced ?? 0,
    inControlledShutdown: change.inControlledShutdown ?? 0,
    logDirs: change.logDirs ?? [],
    cordonedLogDirs: change.cordonedLogDirs ?? null,
    ...(change.mayStop && { mayStop: true }),
  };
  return { apiKey: recordKey.brokerRegistrationChange, version, message };
}

// A change that is applied in parts keeps no cursor. The metadata shows what remains, because a fenced broker may lead
// only partitions whose sole replica it hosts.

/**
 * Partition changes are written first, so that no reader sees a fenced broker leading a partition that another could
 * lead.
 */
export function fenceBroker(changer: PartitionChanger, broker: BrokerState): void {
  handleBrokerUnavailable(changer, broker.id);
  if (changer.hasRoom()) changer.records.push(registrationChange(broker, { fenced: setFlag }, 0));
}

export function unfenceBroker(changer: PartitionChanger, broker: BrokerState): void {
  if (!changer.hasRoom()) return;
  changer.records.push(registrationChange(broker, { fenced: clearFlag }, 0));
  handleBrokerUnfenced(changer, broker.id);
}

export function unregisterBroker(changer: PartitionChanger, broker: BrokerState): void {
  handleBrokerRemoved(changer, broker.id);
  if (!changer.hasRoom()) {
    // Otherwise the broker would stay active and rejoin the ISRs before the next part.
    const isBegun = isActive(broker) && changer.records.length > 0;
    if (isBegun) changer.records.push(registrationChange(broker, { inControlledShutdown: setFlag }, 1));
    return;
  }
  const message = { brokerId: broker.id, brokerEpoch: BigInt(broker.epoch) };
  changer.records.push({ apiKey: recordKey.unregisterBroker, version: 0, message });
}

export function beginControlledShutdown(changer: PartitionChanger, broker: BrokerState): void {
  if (!changer.hasRoom()) return;
  changer.records.push(registrationChange(broker, { inControlledShutdown: setFlag }, 1));
  handleBrokerUnavailable(changer, broker.id);
}
