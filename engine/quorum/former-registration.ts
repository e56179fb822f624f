import type { NodeId, Uuid } from '../base/brands.ts';
import type { RegisterBrokerRecord } from '../protocol/generated/register-broker-record.js';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import { PassiveListener } from './passive-listener.ts';

/**
 * Finds the last registration of a broker before that of this process. It reads the records, because one image can
 * bring both registrations, and then shows only the new one.
 */
export class FormerRegistration extends PassiveListener {
  /** Undefined if the broker has not registered before. */
  epoch: number | undefined;
  logDirs: readonly Uuid[] = [];
  readonly #nodeId: NodeId;
  readonly #incarnationId: Uuid;

  constructor(nodeId: NodeId, incarnationId: Uuid) {
    super();
    this.#nodeId = nodeId;
    this.#incarnationId = incarnationId;
  }

  override replay({ apiKey, message }: MetadataRecord): void {
    if (apiKey !== recordKey.registerBroker) return;
    const { brokerId, incarnationId, brokerEpoch, logDirs } = message as RegisterBrokerRecord;
    if (brokerId !== this.#nodeId || incarnationId === this.#incarnationId) return;
    this.epoch = Number(brokerEpoch);
    this.logDirs = logDirs ?? [];
  }
}
