import type { Clock } from '../../../base/clock.ts';
import { lookupTimestamp, noSuchOffset, type OffsetAndTimestamp } from '../../../log/read/offset-lookup.ts';
import { errorCode } from '../../../protocol/errors.ts';
import {
  ageService,
  beginningService,
  highestService,
  type ReadRejection,
  timeService,
} from '../../../remote/read/requests.ts';
import type { ReadableReplica } from '../../../replica/common/local-replica.ts';
import type { OffsetOrError, ReplicaTier, TierPage } from '../../../replica/common/replica-tier.ts';
import type { Link, Service } from '../../../threads/link.ts';
import { PageReads, requestingLog } from './page-reads.ts';

/** The minimum timeout for a remote read. */
const minTimeoutMs = 10_000;
/** The backoff before a lookup is retried. */
const pauseMs = 100;
/** A scrape does not wait long for the age of a segment. */
const ageWaitMs = 1000;

const tierStartErrorMessages: Readonly<Record<ReadRejection['error'], string>> = {
  absent: "__remote_log_metadata has no segment for the offset before the leader's local log start offset",
  loading: '__remote_log_metadata is not loaded yet',
  busy: 'too many remote reads are queued',
  throttled: 'the remote fetch quota is exceeded',
  failed: 'the tier cannot be read',
};

export interface ReadSettings {
  number(name: string): number;
  boolean(name: string): boolean;
}

/** One lookup of ListOffsets. */
interface LookUp {
  readonly partition: ReadableReplica;
  readonly timestampMs: number;
  isOver: boolean;
  end(found: OffsetOrError): void;
}

/** Reads tiered storage for one shard's partitions, through the remote thread. */
export class ShardReads implements ReplicaTier {
  private readonly link: Link;
  private readonly clock: Clock;
  private readonly settings: () => ReadSettings;
  private readonly pages: PageReads;

  constructor(link: Link, clock: Clock, settings: () => ReadSettings) {
    this.link = link;
    this.clock = clock;
    this.settings = settings;
    const timeoutMs = (): number => Math.max(settings().number('remote.fetch.max.wait.ms'), minTimeoutMs);
    this.pages = new PageReads(link, clock, timeoutMs);
  }

  get skipsTieredRecords(): boolean {
    return this.settings().boolean('follower.fetch.last.tiered.offset.enable');
  }

  page(
    partition: ReadableReplica,
    offset: number,
    maxBytes: number,
    readsCommitted: boolean,
  ): TierPage | number | null {
    return this.pages.page(partition, offset, maxBytes, readsCommitted);
  }

  served(partition: ReadableReplica, page: TierPage, nextOffset: number): void {
    this.pages.served(partition, page, nextOffset);
  }

  forget(partition: ReadableReplica): void {
    this.pages.forget(partition);
  }

  timeAround(partition: ReadableReplica, offset: number, done: (timestampMs: number) => void): void {
    const end = this.withTimeout<number>(ageWaitMs, -1, done);
    this.link.ask(ageService, { log: requestingLog(partition), offset }, (_error, response) =>
      end(response !== undefined && 'timestampMs' in response ? response.timestampMs : -1),
    );
  }

  beginning(...[{ identity }, offset, epoch, done]: Parameters<ReplicaTier['beginning']>): void {
    const { topic, topicId, partition } = identity;
    this.link.ask(beginningService, { topic, topicId, partition, offset, epoch }, (error, response) => {
      if (response === undefined) done(error!.message);
      else done('error' in response ? tierStartErrorMessages[response.error] : response);
    });
  }

  lookUp(
    partition: ReadableReplica,
    timestampMs: number,
    timeoutMs: number,
    done: (found: OffsetOrError) => void,
  ): void {
    const limitMs = timeoutMs > 0 ? timeoutMs : this.settings().number('remote.list.offsets.request.timeout.ms');
    const end = this.withTimeout<OffsetOrError>(
      Math.min(limitMs, 0x7fff_ffff),
      errorCode.REQUEST_TIMED_OUT,
      (found) => {
        lookUp.isOver = true;
        done(found);
      },
    );
    const lookUp: LookUp = { partition, timestampMs, isOver: false, end };
    this.tryLookUp(lookUp);
  }

  /**
   * Returns a function that passes its first call on to `done`. If there is none within `limitMs`, `done` gets `late`.
   */
  private withTimeout<T>(limitMs: number, late: T, done: (value: T) => void): (value: T) => void {
    let isOver = false;
    const end = (value: T): void => {
      if (isOver) return;
      isOver = true;
      if (!isLate) timer.cancel();
      done(value);
    };
    let isLate = false;
    const timer = this.clock.schedule(limitMs, () => {
      isLate = true;
      end(late);
    });
    return end;
  }

  private tryLookUp(lookUp: LookUp): void {
    const { partition, timestampMs } = lookUp;
    if (lookUp.isOver) return;
    const refused = partition.readError(-1, false);
    if (refused !== 0) lookUp.end(refused);
    else if (timestampMs === lookupTimestamp.latestTiered || timestampMs === lookupTimestamp.earliestPendingUpload) {
      this.ask(lookUp, highestService, requestingLog(partition), ({ offset }) => lookUp.end(tierEnd(lookUp, offset)));
    } else this.lookUpTime(lookUp);
  }

  /** The local log is searched first: whatever local retention deletes meanwhile is then found in the tier. */
  private lookUpTime(lookUp: LookUp): void {
    const { partition, timestampMs } = lookUp;
    const { log } = partition;
    log.lookup.offsetFor(timestampMs, (error, local) => {
      if (error !== null) {
        if (partition.hasLeft(log, error)) this.tryLookUp(lookUp);
        else lookUp.end(partition.readFailed(error));
        return;
      }
      const isGreatest = timestampMs === lookupTimestamp.maxTimestamp;
      const request = {
        log: requestingLog(partition),
        timestampMs: isGreatest ? Math.max(local.timestampMs, 0) : timestampMs,
        isGreatest,
      };
      this.ask(lookUp, timeService, request, (tiered) => lookUp.end(tiered.offset >= 0 ? tiered : local));
    });
  }

  private ask<Request, Response extends object>(
    lookUp: LookUp,
    service: Service<Request, Response | ReadRejection>,
    request: Request,
    onResponse: (response: Response) => void,
  ): void {
    this.link.ask(service, request, (_error, response) => {
      if (lookUp.isOver) return;
      if (response !== undefined && !('error' in response)) onResponse(response);
      else if (response?.error === 'failed') lookUp.end(errorCode.KAFKA_STORAGE_ERROR);
      else this.clock.schedule(pauseMs, () => this.tryLookUp(lookUp));
    });
  }
}

/** The last offset in the tier, or the first one that is not there yet (KIP-1005, KIP-1023). */
function tierEnd({ partition: { log }, timestampMs }: LookUp, highestOffset: number): OffsetAndTimestamp {
  const isLast = timestampMs === lookupTimestamp.latestTiered;
  if (highestOffset < 0 && (isLast || log.logStartOffset < log.localLogStartOffset)) return noSuchOffset;
  const offset = isLast ? highestOffset : Math.max(highestOffset + 1, log.logStartOffset);
  return { offset, timestampMs: -1, leaderEpoch: log.epochs.forOffset(offset) };
}
