/** What a restore prints: its plan first, and a summary at the end. */

import { differenceText } from '#features/backup/restore/differences.ts';
import type { RestoreOutcome } from '#features/backup/restore/execute.ts';
import { holesOf } from '#features/backup/restore/history.ts';
import { groupNotes } from '#features/backup/restore/notes.ts';
import {
  contentsOf,
  type PlannedPartition,
  type PlannedTopic,
  type RestorePlan,
} from '#features/backup/restore/plan.ts';
import { countText } from '#features/common/text/count-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { timeText } from '#features/common/text/time.ts';
import type { CommonOptions, Context } from '../context.ts';

export class RestoreReport {
  private readonly context: Context;
  private readonly isJson: boolean;
  private readonly beganMs = performance.now();

  constructor(context: Context, format: CommonOptions['format']) {
    this.context = context;
    this.isJson = format === 'json';
  }

  /** In JSON format, text goes to standard error. */
  say(text: string): void {
    this.context.streams[this.isJson ? 'stderr' : 'stdout'].write(`${printable(text)}\n`);
  }

  plan(plan: RestorePlan): void {
    this.say(`Plan: ${contentsText(plan)}.`);
    if (!this.isJson && plan.topics.length > 0) {
      const rows = plan.topics.map(topicRow).map(({ sizeBytes, ...row }) => ({ ...row, size: sizeText(sizeBytes) }));
      this.context.print(rows, 'table');
    }
    for (const note of plan.notes) this.say(`Note: ${note}.`);
    const flagged = plan.differences.filter(({ needsFlag }) => needsFlag);
    for (const text of groupNotes(flagged.map(differenceText))) this.say(`Difference: ${text}.`);
  }

  /** `outcome` is null after a dry run. */
  end(plan: RestorePlan, outcome: (RestoreOutcome & { readonly copiedBytes: number }) | null): void {
    if (this.isJson) {
      const topics = plan.topics.map((topic) => ({ ...topicRow(topic), id: outcome?.topicIds.get(topic) ?? null }));
      const { copiedBytes = 0, pins = [] } = outcome ?? {};
      const { notes, differences } = plan;
      const all = { dryRun: outcome === null, topics, ...countsOf(plan), notes, differences, copiedBytes, pins };
      this.context.say(JSON.stringify(all, null, 2));
    } else if (outcome === null) this.say('This was a dry run: nothing was changed.');
    if (outcome === null && plan.differences.some(({ needsFlag }) => needsFlag)) {
      this.say('The restore needs --accept-differences.');
    }
    if (outcome === null) return;
    for (const [{ name, inherited, chosen }, id] of outcome.topicIds) {
      if (inherited.topicId !== chosen.entry.id || id === chosen.entry.id) continue;
      this.say(
        `Note: Topic ${name} has a new id: the old one was in use, or a broker that may still have it was down.`,
      );
    }
    for (const pin of outcome.pins) this.say(`Pin ${pin} keeps its backup until \`millrace backup prune --unpin\`.`);
    const seconds = ((performance.now() - this.beganMs) / 1000).toFixed(1);
    this.say(`Restored ${contentsText(plan)} in ${seconds} s; ${sizeText(outcome.copiedBytes)} were copied.`);
    for (const warning of outcome.warnings) this.say(`Warning: ${warning}`);
    for (const problem of outcome.problems) this.say(problem);
    if (outcome.problems.length > 0) this.context.status = 1;
  }
}

function topicRow(topic: PlannedTopic) {
  const closings = topic.partitions.flatMap(({ restorePoint }) => restorePoint.closings);
  return {
    topic: topic.name,
    backup: topic.chosen.manifest.id,
    state: timeText(topic.timeMs),
    partitions: topic.partitions.length,
    replicas: topic.replicationFactor,
    offsets: topic.partitions.reduce((sum, partition) => sum + offsetCount(partition), 0),
    aborted: new Set(closings.filter(({ isCommit }) => !isCommit).map(({ producerId }) => producerId)).size,
    way: (topic.isAtOnce ? 'at once' : 'copy') + (topic.isBegun ? ', goes on' : ''),
    sizeBytes: contentsOf(topic).totalBytes,
  };
}

function offsetCount({ restorePoint, records: { history } }: PlannedPartition): number {
  const sizes = holesOf(history).map((hole) =>
    Math.max(0, Math.min(hole.endOffset, restorePoint.endOffset) - hole.startOffset),
  );
  return sizes.reduce((count, size) => count - size, restorePoint.endOffset - history.startOffset);
}

function countsOf({ groups, access }: RestorePlan) {
  const users = new Set(access.users.map(({ name }) => name)).size;
  return { groups: groups.length, users, quotas: access.quotas.length, permissions: access.acls.length };
}

function contentsText(plan: RestorePlan): string {
  const others = Object.entries(countsOf(plan)).filter(([, count]) => count > 0);
  const texts = others.map(([name, count]) => countText(count, name.slice(0, -1)));
  return [countText(plan.topics.length, 'topic'), ...texts].join(', ');
}
