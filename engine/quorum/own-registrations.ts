import type { NodeId, Offset, Uuid } from '../base/brands.ts';
import type { RegisterBrokerRecord } from '../protocol/generated/register-broker-record.js';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import { PassiveListener } from './passive-listener.ts';

export const foreignSnapshotText =
  "the active controller's snapshot lacks the registration of this running broker, so either the broker was unregistered, or the snapshot is from another history of the cluster. Check that every node has the right volume, and start this node again. It then keeps the logs of topics that the snapshot lacks as stray logs";

/**
 * Follows this broker's registrations. It reads the records, because one image can bring an earlier registration
 * together with that of this process, and then shows only the latter.
 */
export class OwnRegistrations extends PassiveListener {
  /** The broker epoch of the last process; undefined if the broker has not registered before. */
  formerEpoch: number | undefined;
  formerLogDirs: readonly Uuid[] = [];
  #current: 'not-yet' | 'present' | 'gone' = 'not-yet';
  /** The offset of this process's registration, from its replay until it is committed. */
  #uncommittedOffset = Number.POSITIVE_INFINITY;
  #isInSnapshot = false;
  /** The broker epochs of this process's registrations that were replayed. */
  readonly #epochs = new Set<bigint>();
  readonly #nodeId: NodeId;
  readonly #incarnationId: Uuid;

  constructor(nodeId: NodeId, incarnationId: Uuid) {
    super();
    this.#nodeId = nodeId;
    this.#incarnationId = incarnationId;
  }

  /** A snapshot has replaced the metadata with this process's registration. Applying it could make every log a stray log. */
  get isCurrentGone(): boolean {
    return this.#current === 'gone';
  }

  override beginSnapshot(): void {
    if (this.#current === 'present') this.#current = 'gone';
    this.#uncommittedOffset = Number.POSITIVE_INFINITY;
    this.#isInSnapshot = true;
  }

  override endSnapshot(): void {
    this.#isInSnapshot = false;
  }

  override committed(highWatermark: Offset): void {
    if (highWatermark > this.#uncommittedOffset) this.#current = 'present';
  }

  /** An active controller replays its node's registration before the commit. The next one may rightly lack it. */
  override resigned(): void {
    this.#uncommittedOffset = Number.POSITIVE_INFINITY;
  }

  override replay({ apiKey, message }: MetadataRecord, offset: Offset): void {
    if (apiKey !== recordKey.registerBroker) return;
    const { brokerId, incarnationId, brokerEpoch, logDirs } = message as RegisterBrokerRecord;
    if (brokerId !== this.#nodeId) return;
    if (incarnationId !== this.#incarnationId) {
      this.formerEpoch = Number(brokerEpoch);
      this.formerLogDirs = logDirs ?? [];
      return;
    }
    // A controller with another history lets this process register again, so its snapshot can have a new registration.
    if (this.#current === 'gone' && !this.#epochs.has(brokerEpoch)) return;
    this.#epochs.add(brokerEpoch);
    if (this.#isInSnapshot) this.#current = 'present';
    else this.#uncommittedOffset = offset;
  }
}
