import { ratio, show } from '../../cli/millrace/bench/results/figures.ts';
import { spreadCell } from './render.ts';
import { machineOf, newestRuns, type Run } from './runs.ts';

const labels = {
  'concurrency 1 jobs/s': 'jobs processed per second, concurrency 1',
  'concurrency 10 jobs/s': 'jobs processed per second, concurrency 10',
  'processed jobs/s': 'jobs processed per second, concurrency 100',
  'added jobs/s': 'jobs added per second',
  'p50 us': 'from `add` to the handler, median, µs',
  'p99 us': 'the same, p99, µs',
};

/** The comparison with BullMQ in docs/reference/benchmarks.md. */
export function renderJobQueue(runs: readonly Run[]): string {
  const run = newestRuns(runs).get('job-queue');
  if (run === undefined) return 'There are no results yet.';
  const measured = Object.entries(labels).filter(([figure]) => figure in run.summary.ours!);
  const rows = measured.map(([figure, label]) => {
    const [ours, peer] = [run.summary.ours![figure]!, run.summary.peer![figure]!];
    return `| ${label} | ${spreadCell(ours)} | ${spreadCell(peer)} | ${show(ratio(ours, peer).median)}× |`;
  });
  return ['| | Millrace | BullMQ | ratio |', '| --- | ---: | ---: | ---: |', ...rows, '', `${machineOf(run)}.`].join(
    '\n',
  );
}
