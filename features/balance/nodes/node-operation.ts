/** The context of node lifecycle steps: cluster access, waiting and progress output. */
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { describeMembers } from '#client/quorum.ts';
import { isRetriable } from '#client/with-retries.ts';
import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { CommandError } from '../../common/command-error.ts';
import { pause } from '../../common/pause.ts';
import { timeText } from '../explain.ts';
import type { LiveCluster } from '../live-cluster.ts';
import { askTimeoutMs, type ClusterSurvey } from '../survey.ts';

const firstPauseMs = 100;
const longestPauseMs = 2000;
/** Waits shorter than this print no message. */
const silentMs = 1000;
const repeatMs = 10_000;

export interface NodeFlags {
  /** The limit per wait in seconds; unlimited by default. */
  readonly timeout?: number;
  /** Shell commands. */
  readonly stopWith?: string;
  readonly startWith?: string;
  readonly force?: boolean;
}

export class NodeOperation {
  readonly client: Client;
  readonly cluster: LiveCluster;
  readonly flags: NodeFlags;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
  private isInterruptible = true;

  constructor(client: Client, cluster: LiveCluster, flags: NodeFlags, say: NodeOperation['say'], signal: AbortSignal) {
    this.client = client;
    this.cluster = cluster;
    this.flags = flags;
    this.say = say;
    this.signal = signal;
  }

  survey(): Promise<ClusterSurvey> {
    return this.cluster.survey();
  }

  members(): Promise<QuorumMember[]> {
    return describeMembers((key, request) => this.client.call(key, request, { timeoutMs: askTimeoutMs }));
  }

  /** Defers the first signal until these steps have finished. */
  async uninterruptibly(reason: string, steps: () => Promise<void>): Promise<void> {
    if (this.signal.aborted) throw new CommandError('Interrupted.');
    const explain = (): void => this.say(`${reason} A second Ctrl-C ends the command at once.`);
    this.signal.addEventListener('abort', explain);
    this.isInterruptible = false;
    try {
      await steps();
    } finally {
      this.isInterruptible = true;
      this.signal.removeEventListener('abort', explain);
    }
  }

  /**
   * Polls until `obstacle` returns null, printing the reason while it waits. An unresponsive cluster is retried too,
   * since nodes may be restarting. Throws CommandError after `--timeout` or on a signal.
   */
  async waitFor(what: string, obstacle: () => Promise<string | null>): Promise<void> {
    const startMs = this.cluster.nowMs();
    let sayAtMs = startMs + silentMs;
    for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(longestPauseMs, 1.3 * pauseMs)) {
      const signal = this.isInterruptible ? this.signal : undefined;
      if (signal?.aborted) throw new CommandError(`Interrupted while waiting until ${what}.`);
      const found = await obstacle().catch((error: unknown) => {
        if (!isError(error) || (error instanceof KafkaError && !isRetriable(error))) throw error;
        return error.message;
      });
      if (found === null) return;
      const nowMs = this.cluster.nowMs();
      if (nowMs - startMs >= 1000 * (this.flags.timeout ?? Infinity)) {
        throw new CommandError(`Gave up after ${timeText(nowMs - startMs)} of waiting until ${what}: ${found}.`);
      }
      if (nowMs >= sayAtMs) {
        this.say(`Waiting until ${what}: ${found}.`);
        sayAtMs = nowMs + repeatMs;
      }
      await pause(pauseMs, signal);
    }
  }
}
