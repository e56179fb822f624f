/**
 * Shared by `promote` and `failover`: both stop mirroring topics and make them writable, and either can finish the
 * other's work.
 */
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { isTopicStopped, type MirrorDefinition } from '#engine/base/mirror.ts';
import { anyOf, type Selection } from '#engine/base/mirror-selection.ts';
import type { Waivers } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { changeMirror } from '#features/mirror/admin/definitions.ts';
import { type CutoverWaitOptions, type OpenedTopics, openTopics } from '#features/mirror/admin/open-topics.ts';
import { checkCutoverAccess, limitedTo } from '#features/mirror/admin/promotion.ts';
import { type MirrorStatus, readMirrorStatus } from '#features/mirror/admin/status.ts';
import { addingWaivers, matchingTopics, stoppingTopics } from '#features/mirror/admin/stopping.ts';
import type { CommandSignals } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';
import { MirrorOutput, truncateLines } from './report.ts';

interface CutoverResult extends OpenedTopics {
  readonly durationMs: number;
}

export class Cutover {
  readonly name: string;
  readonly report: MirrorOutput;
  /** Undefined for the whole mirror. */
  readonly patterns: readonly string[] | undefined;
  readonly includes: Selection;
  private readonly client: Client;
  private readonly context: Context;
  private readonly kind: 'promote' | 'failover';
  /** The topics that must be writable in the end. */
  private topics: readonly string[] = [];
  private readOnly: readonly string[] = [];
  private wasRunning = false;
  private startMs = 0;

  constructor(client: Client, command: Command, context: Context, kind: 'promote' | 'failover') {
    this.client = client;
    this.context = context;
    this.kind = kind;
    this.name = command.args[0]!;
    this.patterns = command.opts<{ topics?: string[] }>().topics;
    this.includes = anyOf(this.patterns ?? ['.*']);
    this.report = new MirrorOutput(command, context);
  }

  get stoppedText(): string {
    return `Mirror ${this.name} had stopped ${this.patterns === undefined ? '' : 'copying these topics '}already`;
  }

  /** Returns the status of the topics in question. Throws CommandError if the cutover could not be finished. */
  async begin(): Promise<MirrorStatus> {
    const { client, name, patterns } = this;
    const whole = await readMirrorStatus(client, name);
    const [status, { definition }] = [limitedTo(whole, patterns), whole];
    this.readOnly = whole.topics.map(({ topic }) => topic);
    this.topics =
      patterns === undefined
        ? this.readOnly
        : matchingTopics(name, patterns, [...this.readOnly, ...whole.locations.topics.here]);
    this.wasRunning = definition.state !== 'STOPPED';
    await checkCutoverAccess(client, status);
    return status;
  }

  isStopped(definition: MirrorDefinition): boolean {
    return this.patterns === undefined
      ? definition.state === 'STOPPED'
      : this.topics.every((topic) => isTopicStopped(definition, topic));
  }

  /** `prepare` returns the topics to stop. If another command changes the mirror meanwhile, it is called again. */
  async stop(
    prepare: (current: MirrorDefinition) => Promise<readonly string[]>,
    waived: Pick<Waivers, 'topics' | 'groups'> = { topics: [], groups: [] },
  ): Promise<void> {
    const { client, name, kind } = this;
    this.startMs = performance.now();
    const { unconfirmed } = await changeMirror(client, name, async (current) => {
      // A failover can still rescue the topics left by an interrupted deletion.
      if (current.stoppedBy === 'delete' && (kind === 'promote' || this.wasRunning))
        throw new CommandError(`Mirror ${name} is being deleted, so no topic was made writable`);
      const waivers = { topics: waived.topics.filter(this.includes), groups: waived.groups };
      if (this.isStopped(current)) return current.state === 'STOPPED' ? null : addingWaivers(current, waivers);
      this.topics = await prepare(current);
      const changes =
        this.patterns === undefined
          ? ({ state: 'STOPPED', stoppedBy: kind } as const)
          : stoppingTopics(current, this.topics, this.readOnly);
      const added = addingWaivers({ ...current, ...changes }, waivers);
      return added === null ? changes : { ...changes, ...added };
    });
    this.report.unconfirmed(unconfirmed);
  }

  waiting({ signal }: CommandSignals): CutoverWaitOptions {
    return { timeoutMs: this.report.timeoutMs, signal, onWait: (reasons) => this.report.waiting(reasons) };
  }

  async open(signals: CommandSignals): Promise<CutoverResult> {
    const { client, name, patterns } = this;
    const topics = new Set(this.topics);
    const result = await openTopics(
      client,
      name,
      this.waiting(signals),
      (topic) => patterns === undefined || topics.has(topic),
    ).catch((error: unknown) => {
      this.noteRerun();
      throw error;
    });
    const deleted = [...topics.difference(new Set(await client.admin.topics()))];
    if (deleted.length > 0)
      throw new CommandError(`The cutover has ended, but these topics were deleted here: ${namesText(deleted)}`);
    return { ...result, durationMs: Math.round(performance.now() - this.startMs) };
  }

  show({ opened, readOnly, aborted, unconfirmed, durationMs }: CutoverResult): void {
    const { report, context } = this;
    if (aborted.length > 0) {
      report.say(
        'These open transactions were aborted. Each may be committed in other partitions, which breaks its atomicity:',
      );
      report.list(
        aborted.map(
          (each) => `${each.topic}-${each.partition}: producer ${each.producerId}, from offset ${each.firstOffset}`,
        ),
      );
    }
    report.say(
      `Made ${countText(opened.length, 'topic')} writable. The cutover took ${(durationMs / 1000).toFixed(1)} s.`,
    );
    report.unconfirmed(unconfirmed);
    if (readOnly.length === 0) return;
    for (const line of truncateLines(readOnly.map(({ topic, reason }) => `${topic} is still read-only: ${reason}`))) {
      report.note(line);
    }
    this.noteRerun();
    context.status = 1;
  }

  private noteRerun(): void {
    this.report.note(
      `Mirror ${this.name} has stopped copying these topics. Run the command again to make them all writable.`,
    );
  }
}
