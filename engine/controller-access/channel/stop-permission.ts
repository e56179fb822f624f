import type { NodeId, Uuid } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { errorCode, errorName } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { BrokerHeartbeatResponse } from '../../protocol/generated/broker-heartbeat-response.js';
import type { SendRequest } from './controller-client.ts';

export interface StopPermissionOptions {
  readonly nodeId: NodeId;
  readonly incarnationId: Uuid;
  /** millrace.safe.shutdown.timeout.ms */
  readonly timeoutMs: number;
  /** millrace.safe.shutdown.pause.ms */
  readonly pauseMs: number;
  /** How long no controller may respond. It must cover an election. */
  readonly silenceMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ask: SendRequest;
  /** Makes the node's logs durable. `done` is also called after a failure. */
  flush(done: () => void): void;
  /** The wait is over, for whatever reason. Called once. */
  done(): void;
}

/** A hung disk must not keep the controller from learning that this node was asked to stop. */
const maxFlushMs = 5000;
const minRetryMs = 200;
/** Well below `controllerLimits.stopRequestMs`. */
const maxRetryMs = 2000;
/** Even a healthy quorum takes a moment to confirm its voters, which is not worth a line in the log. */
const firstReportMs = 1000;
const reportIntervalMs = 10_000;

/** Flushes the logs, and then asks the active controller whether this node may stop, until it may or asking is futile. */
export class StopPermission {
  private readonly options: StopPermissionOptions;
  private readonly startMs: number;
  private phase: 'flushing' | 'asking' | 'over' = 'flushing';
  private obstacle: string | undefined;
  private reportAtMs = 0;
  private deadline: Timer | undefined;
  private silence: Timer | undefined;
  private next: Timer | undefined;
  private found: Timer | undefined;

  constructor(options: StopPermissionOptions) {
    this.options = options;
    this.startMs = options.clock.monotonicMs();
  }

  start(): void {
    const { clock, timeoutMs, flush } = this.options;
    this.deadline = clock.schedule(timeoutMs, () => this.giveUp('millrace.safe.shutdown.timeout.ms has passed'));
    this.next = clock.schedule(maxFlushMs, () => this.startAsking());
    flush(() => this.startAsking());
  }

  /** Ends the wait without a permission. */
  giveUp(why: string): void {
    const fields = this.obstacle === undefined ? {} : { obstacle: this.obstacle };
    this.finish('warn', fields, `stopping without waiting until that is safe: ${why}`);
  }

  /** The metadata has the permission. A response may be about to say why, so it gets a moment to arrive. */
  foundInMetadata(): void {
    if (this.phase === 'over') return;
    this.found ??= this.options.clock.schedule(minRetryMs, () => this.granted('the controller has allowed it'));
  }

  private granted(reason: string): void {
    this.finish('info', {}, `this node may stop: ${reason}`);
  }

  private startAsking(): void {
    if (this.phase !== 'flushing') return;
    this.phase = 'asking';
    this.next?.cancel();
    this.reportAtMs = this.options.clock.monotonicMs() + firstReportMs;
    this.expectResponse();
    this.ask();
  }

  private expectResponse(): void {
    const { clock, silenceMs } = this.options;
    this.silence?.cancel();
    this.silence = clock.schedule(silenceMs, () =>
      this.giveUp(`no active controller has responded for ${silenceMs} ms`),
    );
  }

  private ask(): void {
    const { nodeId, incarnationId, pauseMs, clock, ask } = this.options;
    const sentMs = clock.monotonicMs();
    // No broker has this epoch, so a controller that does not know the extension rejects the heartbeat.
    const request = { brokerId: nodeId, brokerEpoch: -1n, stopRequest: { incarnationId, pauseMs } };
    ask(apiKey.BrokerHeartbeat, request, (response) => {
      if (this.phase === 'asking' && response !== null) this.onResponse(response as BrokerHeartbeatResponse);
      if (this.phase !== 'asking') return;
      // With very many partitions, a decision takes long, and the controller needs most of its time for other work.
      const retryMs = response === null ? 0 : 4 * (clock.monotonicMs() - sentMs);
      this.next = clock.schedule(Math.min(maxRetryMs, Math.max(minRetryMs, retryMs)), () => this.ask());
    });
  }

  private onResponse({ errorCode: code, stopVerdict }: BrokerHeartbeatResponse): void {
    if (code === errorCode.REQUEST_TIMED_OUT || code === errorCode.NOT_CONTROLLER) return;
    if (stopVerdict === undefined) {
      const isOlder = code === errorCode.STALE_BROKER_EPOCH;
      this.giveUp(`the active controller ${isOlder ? 'does not support that' : `responded with ${errorName(code)}`}`);
    } else if (stopVerdict.mayStop) this.granted(stopVerdict.reason);
    else this.keepWaiting(stopVerdict.reason);
  }

  private keepWaiting(obstacle: string): void {
    const { clock, logger, timeoutMs } = this.options;
    this.obstacle = obstacle;
    this.expectResponse();
    const nowMs = clock.monotonicMs();
    if (nowMs < this.reportAtMs) return;
    this.reportAtMs = nowMs + reportIntervalMs;
    const remainingMs = Math.round(this.startMs + timeoutMs - nowMs);
    logger.info({ remainingMs }, `waiting until it is safe to stop: ${obstacle}`);
  }

  private finish(level: 'info' | 'warn', fields: object, message: string): void {
    if (this.phase === 'over') return;
    this.phase = 'over';
    const { clock, logger, done } = this.options;
    for (const timer of [this.deadline, this.silence, this.next, this.found]) timer?.cancel();
    logger[level]({ ...fields, waitedMs: Math.round(clock.monotonicMs() - this.startMs) }, message);
    done();
  }
}
