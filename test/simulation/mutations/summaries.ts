import type { Mutation } from './list.ts';

export const summaryMutations: readonly Mutation[] = [
  {
    name: 'a log is not compared with its summary when it opens',
    file: 'engine/replica/storage/damaged-logs.ts',
    from: 'const difference = has ? null :',
    to: 'const difference = true ? null :',
    seeds: 60,
    withSummaries: true,
  },
  {
    name: 'a leader takes every summary for its own',
    file: 'engine/replica/sleeping/closed-leaders.ts',
    from: 'if (!hasAllOf(theirs, own)) return differs;',
    to: '',
    seeds: 60,
    withSummaries: true,
  },
  {
    name: 'a closed log is not in doubt after a kill',
    file: 'engine/coordinator/log-summaries.ts',
    from: 'if (!directory.isClean &&',
    to: 'if (false &&',
    seeds: 600,
    withSummaries: true,
  },
];
