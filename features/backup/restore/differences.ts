/** How the restored state may differ from the one that the cluster had at the time of the restore. */

export type DifferenceKind =
  /** The topic comes from a backup taken before the restore time. */
  | 'earlier-state'
  /** The topic was recreated at an unknown time. */
  | 'other-topic'
  | 'left-out'
  | 'empty'
  | 'configuration'
  | 'partitions'
  /** Records that may have been deleted by then are restored. */
  | 'deleted-records'
  | 'missing-records'
  /** Records written later may be restored, because their timestamps are backdated. */
  | 'timestamps'
  | 'compacted'
  | 'replaced-records'
  | 'damaged'
  | 'transaction'
  | 'offsets'
  | 'other-cluster'
  /** The backup lacks something that its cluster had. */
  | 'incomplete'
  /** The cluster cannot enforce the backup's ACLs. */
  | 'acls';

export interface RestoreDifference {
  readonly kind: DifferenceKind;
  /** The topic's name in the backup; null if the difference is not topic-specific. */
  readonly topic: string | null;
  /** Absent if any partition may be affected. */
  readonly partitions?: readonly number[];
  readonly groups?: readonly string[];
  /**
   * True if the restored state may never have existed, which requires `--accept-differences`. Otherwise the restored
   * values match the cluster at the time of some backup.
   */
  readonly needsFlag: boolean;
  readonly text: string;
}

export function differenceText({ topic, text }: RestoreDifference): string {
  return topic === null ? text : `Topic ${topic}: ${text}`;
}

/** The end is exclusive. */
export interface OffsetInterval {
  readonly startOffset: number;
  readonly endOffset: number;
}

export function rangeText(partition: number, { startOffset, endOffset }: OffsetInterval): string {
  return `${startOffset} to ${endOffset - 1} of partition ${partition}`;
}
