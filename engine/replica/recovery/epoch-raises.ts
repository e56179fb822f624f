import { restoreEpochStep } from '../../base/restore.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Assignment } from '../leading/leadership.ts';
import type { Partition } from '../partition/partition.ts';

type Raise =
  | { readonly state: 'requested'; readonly partitionEpoch: number }
  /** The controller runs Apache Kafka. */
  | { readonly state: 'unsupported'; readonly leaderEpoch: number };

/**
 * Controllers that were restored can elect a replica in an epoch below that of its last records, which no follower
 * would then replicate. Such a replica has the controller raise the epoch before it leads.
 */
export class EpochRaises {
  private readonly raises = new WeakMap<Partition, Raise>();
  private readonly mayLead: (partition: Partition) => void;

  /** @param mayLead is called if the epoch stays as it is. Otherwise the metadata brings the new one. */
  constructor(mayLead: (partition: Partition) => void) {
    this.mayLead = mayLead;
  }

  /** Returns whether the elected replica must not lead yet. It is then a follower. */
  defers(partition: Partition, assignment: Assignment): boolean {
    const { log, isOnline, isReadOnly } = partition;
    const { leaderEpoch, partitionEpoch } = assignment;
    const logEpoch = log.epochs.forOffset(log.logEndOffset - 1);
    // No checksum covers an epoch, and one that is very far ahead is more likely to be corrupt.
    const isAhead = logEpoch > leaderEpoch && logEpoch - leaderEpoch < restoreEpochStep;
    if (!isAhead || !isOnline || isReadOnly) return false;
    const known = this.raises.get(partition);
    if (known?.state === 'unsupported' && known.leaderEpoch === leaderEpoch) return false;
    partition.follow(leaderEpoch);
    if (known?.state !== 'requested' || known.partitionEpoch !== partitionEpoch)
      this.request(partition, assignment, logEpoch);
    return true;
  }

  private request(partition: Partition, { leaderEpoch, partitionEpoch, isr }: Assignment, logEpoch: number): void {
    const { host, identity, name } = partition;
    const raise: Raise = { state: 'requested', partitionEpoch };
    this.raises.set(partition, raise);
    const isCurrent = (): boolean => partition.isOnline && this.raises.get(partition) === raise;
    const members = isr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
    const change = {
      topicId: identity.topicId,
      partition: identity.partition,
      leaderEpoch,
      partitionEpoch,
      isr: members,
      logEpoch,
    };
    host.replication.lines.info(
      name,
      {},
      "a leader's log has a later epoch than the metadata, so the controller is asked to raise it",
    );
    host.replication.alterPartition(
      () => (isCurrent() ? change : null),
      (_, { errorCode: code, leaderEpoch: raised }) => {
        const isSuperseded = code === errorCode.FENCED_LEADER_EPOCH || code === errorCode.INVALID_UPDATE_VERSION;
        if (!isCurrent() || isSuperseded || (code === 0 && raised > leaderEpoch)) return;
        this.raises.set(partition, { state: 'unsupported', leaderEpoch });
        this.mayLead(partition);
      },
    );
  }
}
