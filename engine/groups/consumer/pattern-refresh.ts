import { decide } from '../decisions.ts';
import { groupOfType } from '../lookup.ts';
import type { GroupContext, PatternsResolved } from '../types.ts';
import { updateEpoch } from './epochs.ts';
import { arePatternsDue } from './patterns.ts';
import type { ServedGroup } from './served-group.ts';

/** Starts resolving the group's regular expressions, if a refresh is due. */
export function refreshPatterns(context: GroupContext, served: ServedGroup, hasNew: boolean): void {
  const { group } = served;
  if (served.isResolving) return;
  const patterns = [...group.patternUses.keys()];
  const isDue = arePatternsDue({
    patterns: patterns.length,
    resolved: group.patterns,
    hasNew,
    topicsVersion: context.topics.newestTopicVersion,
    refreshMs: context.consumerConfig(group.id).patternRefreshMs,
    nowMs: context.now.wallMs,
  });
  if (!isDue) return;
  served.isResolving = true;
  context.send({ kind: 'resolvePatterns', groupId: group.id, patterns, caller: served.caller });
}

/** Records the topics that were found. If they changed, a new epoch begins. */
export function patternsResolved(context: GroupContext, { groupId, version, found }: PatternsResolved): void {
  const served = groupOfType<ServedGroup>(context, 'consumer', groupId);
  if (served === undefined) return;
  served.isResolving = false;
  decide(context, served, {
    run: () => {
      const { group } = served;
      let isChanged = false;
      for (const [pattern, names] of found) {
        if (group.patternUses.of(pattern) === 0) continue;
        const topics = new Set(names);
        const before = group.patterns.get(pattern)?.topics ?? new Set<string>();
        if (topics.symmetricDifference(before).size > 0) isChanged = true;
        const value = { topics, version, timestampMs: context.now.wallMs };
        served.write({ kind: 'pattern', groupId, of: pattern, value });
      }
      updateEpoch(
        context,
        served,
        isChanged ? { reason: 'the topics matching its regular expressions have changed' } : null,
      );
      return () => {};
    },
    refuse: () => {},
  });
}
