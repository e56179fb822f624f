import type { GroupKind, KindName } from './group-kind.ts';
import { shareKind } from './share/kind.ts';
import { streamsKind } from './streams/kind.ts';

/** The kinds of groups beside classic groups and those of the consumer protocol. */
export const groupKinds: readonly GroupKind[] = [shareKind, streamsKind];

export function kindNamed(name: KindName): GroupKind {
  return groupKinds.find(({ type }) => type === name)!;
}
