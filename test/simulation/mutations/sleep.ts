import type { Mutation } from './list.ts';

export const sleepMutations: readonly Mutation[] = [
  {
    name: 'a leader that wakes commits without its sleeping followers',
    file: 'engine/replica/leading/leadership.ts',
    from: 'for (const { id } of this.followers) this.wasCaughtUpAt(id, heardMs(id));',
    to: 'for (const follower of this.followers) follower.endOffset = Number.MAX_SAFE_INTEGER;',
    seeds: 50,
    withData: true,
  },
  {
    name: 'a leader that wakes does not wake its followers',
    file: 'engine/replica/sleeping/sleep-manager.ts',
    from: 'this.wakeList.add(identity.row, identity, [leadership.nodeId, ...leadership.followers.map(({ id }) => id)]);',
    to: '',
    seeds: 50,
    withData: true,
  },
  {
    name: 'a follower outside the ISR stays asleep',
    file: 'engine/replica/sleeping/sleeping-followers.ts',
    from: 'const isOut = listener !== undefined &&',
    to: 'const isOut = false &&',
    seeds: 50,
    withData: true,
  },
];
