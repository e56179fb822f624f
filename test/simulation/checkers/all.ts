import { AcknowledgedSurvives } from './acknowledged-survives.ts';
import type { Checker } from './checker.ts';
import { CommittedSurvives } from './committed-survives.ts';
import { DurableOffsetCommits } from './durable-offset-commits.ts';
import { FencedMembersStayOut } from './fenced-members-stay-out.ts';
import { ImagesEqual } from './images-equal.ts';
import { IsrWithinReplicas } from './isr-within-replicas.ts';
import { LogsMatch } from './logs-match.ts';
import { MonotonicEpochs } from './monotonic-epochs.ts';
import { MonotonicHighWatermark } from './monotonic-high-watermark.ts';
import { OneAssignmentAGeneration } from './one-assignment-a-generation.ts';
import { OneLeaderAnEpoch } from './one-leader-an-epoch.ts';
import { OneOwnerAPartition } from './one-owner-a-partition.ts';
import { OneVoteAnEpoch } from './one-vote-an-epoch.ts';
import { RestartsKeepTheirPlace } from './restarts-keep-their-place.ts';

/** Holds all invariant checkers of a run, and passes every event to them. */
export class Checkers {
  /** Disabled in runs that last hours, whose history would not fit in memory. */
  isOn = true;
  readonly logs = new LogsMatch();
  readonly leaders = new OneLeaderAnEpoch();
  readonly committed = new CommittedSurvives();
  readonly all: readonly Checker[] = [
    this.leaders,
    new OneVoteAnEpoch(),
    new MonotonicEpochs(),
    new MonotonicHighWatermark(),
    this.logs,
    this.committed,
    new AcknowledgedSurvives(),
    new ImagesEqual(),
    new IsrWithinReplicas(),
    new DurableOffsetCommits(),
    new OneAssignmentAGeneration(),
    new FencedMembersStayOut(),
    new OneOwnerAPartition(),
    new RestartsKeepTheirPlace(),
  ];

  /** Passes an event to each checker. */
  tell(how: (checker: Checker) => void): void {
    if (this.isOn) for (const checker of this.all) how(checker);
  }
}
