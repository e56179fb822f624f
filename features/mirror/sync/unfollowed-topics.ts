/** Accounts for the topics that a mirror selects or has copied, but does not follow at present. */

import { isError } from '#client/call-leaders.ts';
import { deniedTopics } from '#client/listing.ts';
import { deletionGraceMs, type MirrorDefinition, mirrorNameKey } from '#engine/base/mirror.ts';
import { anyOf } from '#engine/base/mirror-selection.ts';
import { isSystemTopic } from '#engine/metadata/image/states.ts';
import { namesText } from '../../common/text/names-text.ts';
import { recordsAfterCutover } from '../admin/cutover-offsets.ts';
import type { ListedTopic } from './described-topics.ts';
import type { Findings } from './findings.ts';
import { topicSelection } from './selection.ts';
import type { SyncContext } from './sync-context.ts';

/**
 * Distinguishes a deleted topic from one that a restarting source does not list yet. Neither can be proven complete.
 */
export class AbsentTopics {
  private readonly graceMs: number;
  private sinceMs = new Map<string, number>();
  private emptySinceMs: number | null = null;

  constructor(definition: MirrorDefinition) {
    this.graceMs = deletionGraceMs(definition);
  }

  report(absent: readonly string[], listedCount: number, nowMs: number, findings: Findings): void {
    this.sinceMs = new Map(absent.map((topic) => [topic, this.sinceMs.get(topic) ?? nowMs]));
    this.emptySinceMs = listedCount === 0 ? (this.emptySinceMs ?? nowMs) : null;
    if (this.emptySinceMs !== null && nowMs - this.emptySinceMs < this.graceMs)
      findings.wait('The source lists no topics at present.');
    for (const [topic, sinceMs] of this.sinceMs) {
      if (nowMs - sinceMs < this.graceMs) continue;
      findings
        .about({ topic })
        .refuse(`Topic ${topic} was deleted at the source, and is kept here. Its copy cannot be shown to be complete.`);
    }
  }
}

/** `--exclude-topics` drops a topic deliberately, whereas a change to `--topics` may drop one by mistake. */
export function reportUnselected(
  { definition, options }: SyncContext,
  listed: readonly string[],
  findings: Findings,
): void {
  const [isSelected, isExcluded] = [topicSelection(definition), anyOf(definition.topicsExclude)];
  for (const { name: topic, configs } of options.topics().values()) {
    if (configs.get(mirrorNameKey) !== options.name || isSelected(topic)) continue;
    findings
      .about({ topic })
      [isExcluded(topic) ? 'skip' : 'refuse'](
        `Topic ${topic} is no longer copied, because the mirror's patterns do not match it. It is read-only: ` +
          `delete it, or let \`millrace mirror failover ${options.name} --topics ${topic}\` make it writable.`,
      );
  }
  const isIncluded = anyOf(definition.topicsInclude);
  const matches = (topic: string) => isIncluded(topic) && !isExcluded(topic) && !isSystemTopic(topic);
  const internal = listed.filter((topic) => topic.startsWith('__') && matches(topic) && !isSelected(topic));
  if (internal.length > 0)
    findings.skip(`Only a pattern that begins with __ selects these topics: ${namesText(internal)}.`);
}

/** The source omits unauthorized topics from listings, so request the known ones by name. */
export async function checkHidden(context: SyncContext, known: readonly string[], findings: Findings): Promise<void> {
  const { definition } = context;
  const knownNames = new Set(known);
  const named = definition.topicsInclude
    .map((pattern) => pattern.replaceAll('\\.', '.'))
    .filter((name) => /^[\w.-]+$/.test(name) && !knownNames.has(name) && !known.some(anyOf([name])))
    .filter(topicSelection(definition));
  const moved = context.locations.movedTopics();
  const unlisted = [...moved].filter((name) => !knownNames.has(name)).filter(topicSelection(definition));
  for (const topic of await context.fromSource((source) =>
    deniedTopics(source, [...new Set([...named, ...unlisted])]),
  )) {
    // Removing the ACLs of a topic that has moved is part of cleaning up the source.
    if (moved.has(topic))
      findings.skip(`Topic ${topic} is not watched, because the source's user may not describe it.`);
    else
      findings
        .about({ topic })
        .block(`Topic ${topic} is not mirrored, because the source's user is not authorized to describe it.`);
  }
}

/** A promoted topic is complete as long as the source has no records beyond its cutover. */
export async function checkPromoted(
  context: SyncContext,
  topics: readonly ListedTopic[],
  findings: Findings,
): Promise<void> {
  const { definition, options } = context;
  const watched = topics.filter(({ name }) => !definition.waivedTopics?.includes(name));
  const newer = await context.fromSource((source) => recordsAfterCutover(context.local, source, watched));
  for (const [topic, place] of newer) {
    if (isError(place))
      findings.about({ topic }).block(`Topic ${topic} cannot be compared with the source's: ${place.message}`);
    else {
      const remedy = `Exclude it, or let \`millrace mirror resume ${options.name} --topics ${topic}\` make it read-only and continue it.`;
      const sentence = `Topic ${topic} is not mirrored since its cutover, and the source has newer records (${place}).`;
      findings.addActivity('refuse', { topic }, definition.state === 'STOPPED' ? sentence : `${sentence} ${remedy}`);
    }
  }
}
