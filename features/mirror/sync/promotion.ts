/** Verifies that a promotion would lose nothing, and copies what is left. */

import type { PromotionCheck, PromotionRequest, SyncTask } from '#engine/protocol/mirror-report.ts';
import { pause } from '../../common/pause.ts';
import { hiddenText, sourceGaps } from '../admin/source-gaps.ts';
import { unknownName } from '../admin/stopping.ts';
import { EndOffsets } from './end-offsets.ts';
import { fenceSource } from './fence.ts';
import { Findings } from './findings.ts';
import { CopiedOffsets } from './offset-plan.ts';
import { PromotionScope } from './promotion-scope.ts';
import { topicSelection } from './selection.ts';
import type { SyncContext } from './sync-context.ts';
import { addFailure, type RunKind, type SyncRunner } from './sync-runner.ts';

/** Below the request timeout of the command. */
const maxWaitMs = 15_000;

const unfinished: PromotionCheck = {
  blockers: ['The coordinator is still checking the source.'],
  isFatal: false,
  groupCount: 0,
};

export class Promotion {
  private readonly context: SyncContext;
  private readonly tasks: ReadonlyMap<SyncTask, SyncRunner>;
  private readonly ends: EndOffsets;
  /** They include topics that the source hides. */
  private faultyTopics: ReadonlySet<string> = new Set();
  private running: { readonly request: PromotionRequest; readonly check: Promise<PromotionCheck> } | null = null;

  constructor(context: SyncContext, tasks: ReadonlyMap<SyncTask, SyncRunner>) {
    this.context = context;
    this.tasks = tasks;
    this.ends = new EndOffsets(context);
  }

  /** Joins a running check. Unawaited results are not cached, because they would be stale. */
  async prepare(request: PromotionRequest): Promise<PromotionCheck> {
    this.running ??= { request, check: this.check(request).finally(() => (this.running = null)) };
    const { request: other, check } = this.running;
    if (JSON.stringify(other) !== JSON.stringify(request)) return unfinished;
    const timer = new AbortController();
    try {
      return await Promise.race([check, pause(maxWaitMs, timer.signal).then(() => unfinished)]);
    } finally {
      timer.abort();
    }
  }

  /** Resolves when no check is running. */
  async idle(): Promise<void> {
    await this.running?.check;
  }

  private async check(request: PromotionRequest): Promise<PromotionCheck> {
    const findings = new Findings();
    let gaps: string[] = [];
    try {
      const scope = new PromotionScope(request);
      if (request.onlyFences) await this.fenceMoved(scope, findings);
      else if (this.context.definition.state === 'STOPPED') findings.wait('The mirror is STOPPED.');
      else await this.verify(request, scope, findings);
      if (!findings.isBlocked && !request.onlyFences) {
        gaps = await this.readGaps();
        await this.finish(scope, findings);
      }
    } catch (error) {
      addFailure(findings, 'The promotion cannot be prepared', error);
    }
    const check = { blockers: findings.blockers, isFatal: findings.isFatal, groupCount: findings.count };
    return gaps.length === 0 ? check : { ...check, gaps };
  }

  private readGaps(): Promise<string[]> {
    const includesGroups = this.context.definition.groupsInclude.length > 0;
    return this.context.fromSource((source) => sourceGaps(source, includesGroups));
  }

  private async verify(request: PromotionRequest, scope: PromotionScope, findings: Findings): Promise<void> {
    await this.run('topics', 'check', scope, findings);
    for (const task of ['acls', 'schemas'] as const) {
      if (this.tasks.get(task)?.isHealthy === false) await this.run(task, 'check', scope, findings);
    }
    if (findings.isFatal || findings.hasFailed) return;
    await this.run('groups', 'check', scope, findings);
    if (!findings.hasFailed) this.checkWaivers(scope, findings);
    await this.ends.checkStarts(scope, findings);
    if (request.refusesHidden && !findings.isBlocked) {
      const gaps = await this.readGaps();
      const hidden = await this.context.fromSource((source) => hiddenText(source, gaps));
      if (hidden !== null) findings.refuse(hidden);
    }
    if (request.fencesProducers) {
      // Producers are stopped only when nothing else prevents the promotion.
      if (!findings.isBlocked) await this.ends.checkOpenTransactions(scope, findings);
      if (findings.isBlocked) return;
      const topics = new Set([...this.context.ownTopics().keys(), ...this.selectedMovedTopics()]);
      if (await fenceSource(this.context, [...topics].filter(scope.includes))) this.ends.reset();
    }
    await this.ends.check(scope, findings);
  }

  private async fenceMoved(scope: PromotionScope, findings: Findings): Promise<void> {
    await this.tasks.get('topics')!.idle();
    await this.context.readStore(findings);
    if (!findings.isBlocked) await fenceSource(this.context, this.selectedMovedTopics().filter(scope.includes));
  }

  private selectedMovedTopics(): string[] {
    return [...this.context.locations.movedTopics()].filter(topicSelection(this.context.definition));
  }

  /** A misspelt name would waive nothing, and be listed as an exception all the same. */
  private checkWaivers(scope: PromotionScope, findings: Findings): void {
    if (scope.waivedTopics.size + scope.waivedLogStarts.size + scope.waivedGroups.size === 0) return;
    const { listed, locations, options } = this.context;
    const { topics, groups } = locations.report();
    const knownTopics = [
      ...listed.topics,
      ...Object.values(topics).flat(),
      ...options.topics().keys(),
      ...this.faultyTopics,
    ];
    const knownGroups = [
      ...listed.groups,
      ...Object.values(groups).flat(),
      ...new CopiedOffsets(options.store).groups().keys(),
    ];
    const unknown =
      unknownName(options.name, 'topic', [...scope.waivedTopics, ...scope.waivedLogStarts], knownTopics) ??
      (this.tasks.has('groups') ? unknownName(options.name, 'group', scope.waivedGroups, knownGroups) : null);
    if (unknown !== null) findings.refuse(`${unknown}.`);
  }

  private async finish(scope: PromotionScope, findings: Findings): Promise<void> {
    for (const task of ['schemas', 'acls', 'groups', 'topics'] as const) await this.run(task, 'final', scope, findings);
    await this.ends.confirm(scope, findings);
  }

  private async run(task: SyncTask, kind: RunKind, scope: PromotionScope, findings: Findings): Promise<void> {
    const found = await this.tasks.get(task)?.run(kind, scope);
    if (found === undefined) return;
    findings.addBlockersOf(found, scope.needs);
    if (task === 'topics') this.faultyTopics = found.failedTopics;
    if (task === 'groups') findings.count = found.count;
  }
}
