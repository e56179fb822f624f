import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { anyOf, matchesTopics, type Selection, type TopicPatterns } from '#engine/base/mirror-selection.ts';
import { isSystemTopic } from '#engine/metadata/image/states.ts';

/** Throws PatternError. */
export function topicSelection(patterns: TopicPatterns): Selection {
  const matches = matchesTopics(patterns);
  return (name) => !isSystemTopic(name) && matches(name);
}

/** Throws PatternError. */
export function groupSelection(definition: Pick<MirrorDefinition, 'groupsInclude' | 'groupsExclude'>): Selection {
  const [isIncluded, isExcluded] = [anyOf(definition.groupsInclude), anyOf(definition.groupsExclude)];
  return (name) => isIncluded(name) && !isExcluded(name);
}
