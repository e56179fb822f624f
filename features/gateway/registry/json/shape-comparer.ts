import type { Incompatibility } from '../schema-format.ts';
import type { TextMatcher } from './patterns.ts';
import type { Shape } from './shape.ts';

export type Reasons = Incompatibility[];

/** The context that the object and array comparisons need. */
export interface ShapeComparer {
  /** Why the reader's schema may refuse what the writer's accepts; empty if it cannot. */
  compare(reader: Shape, writer: Shape, path: string): Reasons;
  /** Empty if this kind of change is allowed. */
  wrong(errorType: string, path: string, reason: string): Reasons;
  isMatch(pattern: TextMatcher, name: string): boolean;
}

/**
 * Compares the schemas for additional or unevaluated values. An absent schema accepts everything. `kind` is the prefix
 * of the change type.
 */
export function compareAdditional(
  all: ShapeComparer,
  kind: string,
  [now, then]: readonly [reader: Shape | undefined, writer: Shape | undefined],
  path: string,
): Reasons {
  if (now === undefined || then?.kind === 'none') return [];
  if (now.kind === 'none') return all.wrong(`${kind}_REMOVED`, path, 'accepts nothing more');
  if (then === undefined) return all.wrong(`${kind}_NARROWED`, path, 'does not accept everything any more');
  return all.compare(now, then, path);
}
