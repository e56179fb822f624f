import type { EpochStart } from '../log/epochs/epoch-checkpoint.ts';
import * as view from '../protocol/records/batch-view.ts';
import { MetadataCorruptError, readControlBatch } from './raft-records.ts';

interface BatchEpoch {
  readonly path: string;
  readonly positionBytes: number;
  readonly epoch: number;
}

/** Consecutive batches of one leader that have the same epoch, described by the first of them. */
interface Run extends BatchEpoch {
  readonly offset: number;
  count: number;
}

/**
 * Verifies the leader epochs of the metadata log, which no CRC covers. Every epoch begins with a LeaderChange record, so
 * the batches up to the next one must agree with each other and with `leader-epoch-checkpoint`. The majority decides.
 */
export class EpochCheck {
  private readonly checkpointed: ReadonlyMap<number, number>;
  private readonly terms: Run[][] = [];
  private nextOffset = -1;
  private hasGap = false;

  constructor(checkpoint: readonly EpochStart[]) {
    this.checkpointed = new Map(checkpoint.map(({ startOffset, epoch }) => [startOffset, epoch]));
  }

  add(path: string, positionBytes: number, bytes: Uint8Array, at: number, isWhole: boolean): void {
    const offset = view.batchBaseOffset(bytes, at);
    // Recovery discards what follows a gap.
    this.hasGap ||= this.terms.length > 0 && offset !== this.nextOffset;
    if (this.hasGap) return;
    const epoch = view.batchPartitionLeaderEpoch(bytes, at);
    const isControl = isWhole && view.batchIsControl(bytes, at);
    const isLeaderChange = isControl && readControlBatch(bytes, at).some((record) => record?.kind === 'leader-change');
    if (isLeaderChange || this.terms.length === 0) this.terms.push([]);
    this.nextOffset = view.batchNextOffset(bytes, at);
    const runs = this.terms.at(-1)!;
    const last = runs.at(-1);
    if (last?.epoch === epoch) last.count++;
    else runs.push({ path, positionBytes, offset, epoch, count: 1 });
  }

  /**
   * The batches with a wrong epoch, each with the right one. `currentEpoch` is that of `quorum-state`. Throws
   * MetadataCorruptError if the batches contradict each other and nothing decides between them.
   */
  corrections(currentEpoch: number): BatchEpoch[] {
    let previousEpoch = -1;
    return this.terms.flatMap((runs, index) => {
      const following = this.terms[index + 1];
      const maxEpoch = following === undefined ? currentEpoch : Math.max(...this.candidates(following)) - 1;
      const candidates = this.candidates(runs);
      const inOrder = candidates.filter((each) => previousEpoch < each && each <= maxEpoch);
      // In a tie between a single batch and the checkpoint, the batch wins, because the checkpoint is stale between a
      // truncation and the next flush.
      const epoch = inOrder[0] ?? candidates[0];
      const wrong = runs.filter((run) => run.epoch !== epoch);
      const isUndecided = runs.length > 1 && candidates.length > 1 && inOrder.length !== 1;
      if (isUndecided || epoch < previousEpoch || wrong.some(({ count }) => count > 1)) {
        const paths = new Set([...(this.terms[index - 1] ?? []), ...runs].map(({ path }) => path));
        throw new MetadataCorruptError(
          `a leader epoch near offset ${(wrong[0] ?? runs[0]).offset} is corrupt in ${[...paths].join(' or ')}`,
        );
      }
      previousEpoch = epoch;
      return wrong.map((run) => ({ ...run, epoch }));
    });
  }

  /** The epochs with the most votes. The checkpointed epoch comes last. */
  private candidates(runs: readonly Run[]): number[] {
    const votes = new Map<number, number>();
    const vote = (epoch: number, count: number) => votes.set(epoch, (votes.get(epoch) ?? 0) + count);
    for (const { epoch, count } of runs) vote(epoch, count);
    const checkpointed = this.checkpointed.get(runs[0].offset);
    if (checkpointed !== undefined) vote(checkpointed, 1);
    const maxVotes = Math.max(...votes.values());
    return [...votes.keys()].filter((epoch) => votes.get(epoch) === maxVotes);
  }
}
