import type { GroupKind, KindName } from './group-kind.ts';
import { shareKind } from './share/kind.ts';
import { streamsKind } from './streams/kind.ts';

/** The group types other than classic and consumer. */
export const groupKinds: readonly GroupKind[] = [shareKind, streamsKind];

export function kindNamed(name: KindName): GroupKind {
  return groupKinds.find(({ type }) => type === name)!;
}
