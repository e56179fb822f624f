import type { CrashWorkload } from './crash-life.ts';
import { journalWorkload } from './journal-workload.ts';
import { logWorkload } from './log-workload.ts';
import { metadataWorkload } from './metadata-workload.ts';
import { movesWorkload } from './moves-workload.ts';
import { topicsWorkload } from './topics-workload.ts';

/** The crash scenarios. */
export const lives: readonly {
  readonly name: string;
  readonly life: CrashWorkload<never>;
}[] = [
  {
    name: "a partition's log from appends to retention and clean stops",
    life: logWorkload as CrashWorkload<never>,
  },
  {
    name: 'a controller from formatting to snapshots that go',
    life: metadataWorkload as CrashWorkload<never>,
  },
  {
    name: 'logs that are moved between two directories',
    life: movesWorkload as CrashWorkload<never>,
  },
  {
    name: 'durable logs that share journals',
    life: journalWorkload as CrashWorkload<never>,
  },
  {
    name: 'topics that are made, deleted and made again',
    life: topicsWorkload as CrashWorkload<never>,
  },
];
