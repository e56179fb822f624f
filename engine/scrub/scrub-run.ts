import type { Clock } from '../base/clock.ts';
import { DiskError } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { pause } from '../base/pause.ts';
import type { Slices } from '../base/slices.ts';
import { isHealthy, noTransactions, type VerifySegment } from '../log/scrub/verification.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { RemoteScrub, ScrubPass } from '../protocol/scrub-report.ts';
import { type LocalLogs, type LogName, nameOf } from './local-logs.ts';
import type { RepairQueue } from './repair-queue.ts';
import { segmentsPerResponse } from './replica-scrubs.ts';
import type { ScrubPosition } from './scrub-checkpoint.ts';

/** The rate limit charges this much for opening a log, so that many small logs are not verified in a burst. */
const bytesPerLog = 1024 * 1024;
const maxSkippedNames = 10;

export interface ScrubParts {
  readonly logs: LocalLogs;
  readonly verify: VerifySegment;
  /** Never rejects. Absent without tiered storage. */
  readonly scrubRemote?: ((topics: readonly string[] | null) => Promise<RemoteScrub>) | undefined;
  readonly slices: Slices;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export interface ScrubPlan extends Pick<ScrubPass, 'isRequested' | 'topics'> {
  readonly from: ScrubPosition | null;
  bytesPerSecond(): number;
  advanced(position: ScrubPosition): void;
}

/**
 * One pass over the logs of a broker. It holds no log open and takes no lock, so a segment may be deleted, truncated or
 * compacted while it is read. Whatever it finds is therefore only a suspicion, which the owner verifies again.
 */
export class ScrubRun {
  readonly progress: { -readonly [Key in keyof ScrubPass]: ScrubPass[Key] };
  private readonly parts: ScrubParts;
  private readonly repairs: RepairQueue;
  private readonly plan: ScrubPlan;
  private readonly cancelled = new Int32Array(new SharedArrayBuffer(4));

  constructor(parts: ScrubParts, repairs: RepairQueue, plan: ScrubPlan) {
    this.parts = parts;
    this.repairs = repairs;
    this.plan = plan;
    const { isRequested, topics } = plan;
    const counts = { totalLogs: 0, verifiedLogs: 0, verifiedBytes: 0, skippedLogs: 0, skipped: [] };
    this.progress = { startedMs: parts.clock.wallMs(), endedMs: -1, isRequested, topics, ...counts };
  }

  get isCancelled(): boolean {
    return Atomics.load(this.cancelled, 0) === 1;
  }

  cancel(): void {
    Atomics.store(this.cancelled, 0, 1);
  }

  async run(): Promise<void> {
    const { logs, slices, clock } = this.parts;
    const { progress, plan } = this;
    const { from } = plan;
    const all = await new Promise<LogName[]>((resolve) => slices.run(logs.list(plan.topics), resolve));
    const rest = all.filter(
      ({ topic, partition }) =>
        from === null || topic > from.topic || (topic === from.topic && partition >= from.partition),
    );
    progress.totalLogs = all.length;
    progress.verifiedLogs = all.length - rest.length;
    for (const log of rest) {
      const isVerified = await this.scrub(log, from !== null && nameOf(from) === nameOf(log) ? from.offset : 0);
      if (this.isCancelled) return;
      if (isVerified || !logs.has(log)) progress.verifiedLogs++;
      else if (progress.skippedLogs++ < maxSkippedNames) progress.skipped = [...progress.skipped, nameOf(log)];
      const rate = plan.bytesPerSecond();
      await pause(clock, rate > 0 ? (1000 * bytesPerLog) / rate : 0);
    }
    if (this.parts.scrubRemote !== undefined) progress.remote = await this.parts.scrubRemote(plan.topics);
  }

  private async scrub(log: LogName, fromOffset: number): Promise<boolean> {
    try {
      const isVerified = await this.verifyFrom(log, fromOffset);
      return (
        isVerified &&
        (!this.repairs.isUnresolved(log) || (await this.repairs.repair(log, [], this.plan.bytesPerSecond())))
      );
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!this.isCancelled)
        this.parts.logger.warn({ partition: nameOf(log), err: error }, 'a log could not be scrubbed');
      return false;
    }
  }

  private async verifyFrom(log: LogName, startOffset: number): Promise<boolean> {
    const { logs, verify, metrics } = this.parts;
    const { plan, cancelled } = this;
    let transactions = startOffset === 0 ? noTransactions() : null;
    for (let fromOffset = startOffset; !this.isCancelled; ) {
      const segments = await logs.ask(log, (item) => ({ kind: 'describeSegments' as const, ...item, fromOffset }));
      if (segments === null) return false;
      for (const segment of segments) {
        const request = {
          segment,
          transactions,
          bytesPerSecond: plan.bytesPerSecond(),
          usesPageCache: false,
          cancelled,
        };
        const found = await verify(request);
        if (this.isCancelled) return false;
        this.progress.verifiedBytes += segment.sizeBytes;
        metrics.add('scrubbedBytes', segment.sizeBytes);
        // A transaction index is verified only together with the segments before it.
        const suspect = found.aborted === null ? segment.baseOffset : -1;
        const isDoubtful = !isHealthy(found) || found.gaps.length > 0;
        if (isDoubtful && !(await this.repairs.repair(log, [suspect], plan.bytesPerSecond()))) return false;
        transactions = found.transactions;
        fromOffset = segment.nextOffset;
        if (!this.isCancelled) plan.advanced({ ...log, offset: fromOffset });
      }
      if (segments.length < segmentsPerResponse) return true;
    }
    return false;
  }
}
